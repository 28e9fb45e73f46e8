apiVersion: v2
name: shop
description: A small shop with an API, a worker, a payment service, PostgreSQL and Redis
version: 0.1.0
