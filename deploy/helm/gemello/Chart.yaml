apiVersion: v2
name: gemello
description: A self-hosted IoT platform that is compatible with Azure IoT Hub
type: application
version: 0.1.0
kubeVersion: ">=1.23.0-0"
home: https://github.com/gemello/gemello
keywords: [iot, mqtt, amqp, kafka, stream-processing]
