#!/bin/sh
# Runs once, before any fault.
mkdir /tmp/acknowledged && curl -sSf http://api:3000/accounts
