apiVersion: v2
name: nebis
description: A service with the Nebis gateway in each pod
version: 0.9.0
kubeVersion: ">=1.29.0-0"
