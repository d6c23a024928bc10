"""Prints the records of a topic, using Confluent's Kafka client for Python."""

import argparse
import sys

from confluent_kafka import Consumer, KafkaException


def read(broker: str, topic: str, limit: int) -> None:
    consumer = Consumer(
        {
            "bootstrap.servers": broker,
            "group.id": "example-reader",
            # Skip rows of aborted transactions, so that a hub crash causes no duplicates.
            "isolation.level": "read_committed",
            # Start at the oldest record on every run. To resume instead, commit offsets.
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
    )
    consumer.subscribe([topic])
    count = 0
    try:
        while limit == 0 or count < limit:
            record = consumer.poll(timeout=1.0)
            if record is None:
                continue
            if record.error():
                raise KafkaException(record.error())
            print((record.value() or b"").decode(errors="replace"), flush=True)
            count += 1
    finally:
        consumer.close()


def main() -> None:
    parser = argparse.ArgumentParser(description="Print the records of a topic until Ctrl-C.")
    parser.add_argument("topic")
    parser.add_argument("--broker", default="127.0.0.1:9092", help="default: %(default)s")
    parser.add_argument("--limit", type=int, default=0, help="stop after this many records")
    args = parser.parse_args()
    try:
        read(args.broker, args.topic, args.limit)
    except KafkaException as error:
        sys.exit(f"cannot read the topic {args.topic}: {error.args[0].str()}")
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
