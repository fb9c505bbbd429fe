#!/bin/bash
# The number can have a unit.
echo 2 Pods > answer
