#!/bin/bash
. /opt/lesson/check.sh

read -r apples pears < <(get configmap stock -o jsonpath='{.data.apples} {.data.pears}')
[ "$apples $pears" != "10 7" ] || fail "The stock is 10 apples and 7 pears: the sale of the apple was lost."
[ "$apples $pears" = "9 7" ] || fail "The stock is ${apples:-no} apples and ${pears:-no} pears, but it should be 9 and 7."
echo "The stock is 9 apples and 7 pears: both sales were recorded."
