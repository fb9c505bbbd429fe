#!/bin/bash
# This also resets replicas to the chart's default.
helm upgrade shop ./shop --set greeting=welcome
# ---
# An upgrade that has failed also stores its values.
helm upgrade shop ./shop --set replicas=2 --set greeting=hi --wait --timeout 1ms
# Advice: has not succeeded
