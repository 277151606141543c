apiVersion: v2
name: kq
description: A kq cluster as one StatefulSet, without an operator
type: application
version: 0.16.0
appVersion: 0.16.0
kubeVersion: ">=1.25.0-0"
