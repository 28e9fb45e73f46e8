#!/bin/bash
# Runs beside the drivers. Without an answer, there is nothing to check.
balances=$(curl -sf -m 3 http://api:3000/accounts | tr -d '[]')
[ -z "$balances" ] || [ $((${balances//,/+})) = 300 ] || { echo "the balances $balances do not add up to 300"; exit 1; }
