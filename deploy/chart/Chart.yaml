apiVersion: v2
name: bazaar
description: The hosts of one Bazaar market, over your etcd or PostgreSQL
version: 0.5.0
