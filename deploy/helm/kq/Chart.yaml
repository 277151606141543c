apiVersion: v2
name: kq
description: A kq cluster as one StatefulSet, without an operator
type: application
version: 0.9.5
appVersion: 0.9.5
kubeVersion: ">=1.25.0-0"
