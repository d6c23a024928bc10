package logserver

import "github.com/twmb/franz-go/pkg/kmsg"

// right is the permission that a request needs, as in Apache Kafka. One request can name many
// resources and gets an answer for each, so the handlers do the checks, all through Server.allowed.
// A test sends every request as every kind of user and compares the answers with this declaration.
type right struct {
	op kmsg.ACLOperation
	on kmsg.ACLResourceType
	// anyone marks a request that needs no permission.
	anyone bool
}

// rights declares the right of every request. The server does not start if a handler has none.
func rights() map[kmsg.Key]right {
	const (
		topic, group = kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup
		cluster, txn = kmsg.ACLResourceTypeCluster, kmsg.ACLResourceTypeTransactionalId
	)
	all := map[kmsg.Key]right{}
	for _, key := range []kmsg.Key{kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.DescribeCluster} {
		all[key] = right{anyone: true}
	}
	need := func(op kmsg.ACLOperation, on kmsg.ACLResourceType, keys ...kmsg.Key) {
		for _, key := range keys {
			all[key] = right{op: op, on: on}
		}
	}
	need(kmsg.ACLOperationDescribe, topic, kmsg.Metadata, kmsg.DescribeTopicPartitions, kmsg.ListOffsets, kmsg.OffsetForLeaderEpoch)
	need(kmsg.ACLOperationDescribeConfigs, topic, kmsg.DescribeConfigs)
	need(kmsg.ACLOperationRead, topic, kmsg.Fetch, kmsg.DescribeProducers)
	need(kmsg.ACLOperationWrite, topic, kmsg.Produce)
	need(kmsg.ACLOperationCreate, topic, kmsg.CreateTopics)
	need(kmsg.ACLOperationDelete, topic, kmsg.DeleteTopics, kmsg.DeleteRecords)
	need(kmsg.ACLOperationAlter, topic, kmsg.CreatePartitions)
	need(kmsg.ACLOperationAlterConfigs, topic, kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs)

	need(kmsg.ACLOperationDescribe, group, kmsg.FindCoordinator, kmsg.OffsetFetch, kmsg.DescribeGroups, kmsg.ConsumerGroupDescribe, kmsg.ListGroups)
	need(kmsg.ACLOperationRead, group, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit, kmsg.ConsumerGroupHeartbeat)
	need(kmsg.ACLOperationDelete, group, kmsg.DeleteGroups, kmsg.OffsetDelete)

	need(kmsg.ACLOperationDescribe, txn, kmsg.DescribeTransactions, kmsg.ListTransactions)
	need(kmsg.ACLOperationWrite, txn, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn)

	need(kmsg.ACLOperationDescribe, cluster, kmsg.DescribeACLs, kmsg.DescribeUserSCRAMCredentials, kmsg.DescribeLogDirs)
	need(kmsg.ACLOperationDescribeConfigs, cluster, kmsg.DescribeClientQuotas, kmsg.ListConfigResources)
	need(kmsg.ACLOperationAlter, cluster, kmsg.CreateACLs, kmsg.DeleteACLs, kmsg.ElectLeaders)
	need(kmsg.ACLOperationClusterAction, cluster, kmsg.WriteTxnMarkers)
	return all
}
