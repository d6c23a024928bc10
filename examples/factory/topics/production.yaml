# The production system writes records such as {"job": "j1", "pieces": 40, "time": "…"} with a Kafka client.
partitions: 3
retention: 30d
