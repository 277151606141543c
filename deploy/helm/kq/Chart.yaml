apiVersion: v2
name: kq
description: kq, a Kafka-compatible broker and toolkit, as one StatefulSet without an operator
type: application
version: 2.0.0
appVersion: 2.0.0
kubeVersion: ">=1.25.0-0"
