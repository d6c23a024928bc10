package eventlog

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver"
)

// Pressure describes the effects of the size limit of gemello's own log. For any other log, it returns
// the zero value. topic is any topic whose settings the client may read.
func (l *Log) Pressure(ctx context.Context, topic string) (p logserver.Pressure, err error) {
	if !l.Remote() {
		return l.opts.Server.Pressure(), nil
	}

	value, err := l.describePressure(ctx, topic)
	if value != nil {
		err = json.Unmarshal([]byte(*value), &p)
	}
	return p, err
}

// IsGemello reports whether the log is gemello's own, in this process or in another. topic is any topic
// whose settings the client may read.
func (l *Log) IsGemello(ctx context.Context, topic string) (bool, error) {
	if !l.Remote() {
		return true, nil
	}

	value, err := l.describePressure(ctx, topic)
	return value != nil, err
}

// describePressure returns the setting that only gemello's own log has, or nil.
func (l *Log) describePressure(ctx context.Context, topic string) (*string, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{logserver.PressureConfig}},
	}
	resp, err := req.RequestWith(ctx, watched(clientOf(l).Request))
	if err != nil {
		return nil, fmt.Errorf("cannot ask the log about its size limit: %w", err)
	}
	for _, r := range resp.Resources {
		for _, c := range r.Configs {
			if c.Name == logserver.PressureConfig && c.Value != nil {
				return c.Value, nil
			}
		}
	}
	return nil, nil
}
