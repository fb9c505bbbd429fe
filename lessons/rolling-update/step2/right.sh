#!/bin/bash
# A number can be a word, and have a unit.
echo Three Pods > answer
