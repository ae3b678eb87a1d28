apiVersion: v2
name: tessera
description: A Redis server that uses every core, alone, as a group that loses no acknowledged write, or as a cluster
type: application
version: 1.0.0-rc.6
appVersion: 1.0.0-rc.6
kubeVersion: '>=1.27.0-0'
keywords: [redis, valkey, database, cache]
