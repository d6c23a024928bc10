"""Prints the records of a topic, or the table in an upsert topic, with Confluent's Kafka client.

To sign in, set KAFKA_USER and KAFKA_PASSWORD to the name and secret of a user of the hub. On Linux,
the hub's own operating system user and root need not sign in.
"""

import argparse
import itertools
import os
import sys

from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition


def sign_in() -> dict:
    if "KAFKA_USER" not in os.environ:
        return {}
    return {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.username": os.environ["KAFKA_USER"],
        "sasl.password": os.environ.get("KAFKA_PASSWORD", ""),
    }


def records(broker: str, topic: str, until_end: bool):
    consumer = Consumer(
        {
            "bootstrap.servers": broker,
            "group.id": "example-reader",
            # Skip rows of aborted transactions, so that a hub crash causes no duplicates.
            "isolation.level": "read_committed",
            # Start at the oldest record on every run. To resume instead, commit offsets.
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
            "enable.partition.eof": until_end,
            **sign_in(),
        }
    )
    try:
        found = consumer.list_topics(topic, timeout=30).topics[topic]
        if found.error:
            raise KafkaException(found.error)
        unread = set(found.partitions)
        consumer.assign([TopicPartition(topic, partition) for partition in unread])

        while unread:
            record = consumer.poll(timeout=1.0)
            if record is None:
                continue
            if not record.error():
                yield record
            elif record.error().code() == KafkaError._PARTITION_EOF:
                unread.discard(record.partition())
            else:
                raise KafkaException(record.error())
    finally:
        consumer.close()


def table_of(upserts):
    """A record replaces the row with its key, and a record without a value deletes that row."""
    table = {}
    for record in upserts:
        if record.value() is None:
            table.pop(record.key(), None)
        else:
            table[record.key()] = record.value()
    return [table[key] for key in sorted(table)]


def main() -> None:
    parser = argparse.ArgumentParser(description="Print the records of a topic until Ctrl-C.")
    parser.add_argument("topic")
    parser.add_argument("--broker", default="127.0.0.1:9092", help="default: %(default)s")
    parser.add_argument("--limit", type=int, default=0, help="stop after this many records")
    parser.add_argument("--table", action="store_true", help="print the rows of an upsert topic")
    args = parser.parse_args()
    try:
        read = records(args.broker, args.topic, until_end=args.table)
        values = table_of(read) if args.table else (record.value() or b"" for record in read)
        for value in itertools.islice(values, args.limit or None):
            print(value.decode(errors="replace"), flush=True)
    except KafkaException as error:
        advice = "" if sign_in() else "; to sign in, set KAFKA_USER and KAFKA_PASSWORD"
        sys.exit(f"cannot read the topic {args.topic}: {error.args[0].str()}{advice}")
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
