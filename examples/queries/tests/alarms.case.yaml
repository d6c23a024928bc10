query: ../alarms.asaql
inputs: {iot-in: in.jsonl}
expect: {AlarmQueue: out.jsonl}
