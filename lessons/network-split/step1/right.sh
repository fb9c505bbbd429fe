#!/bin/bash
# The number can be a word.
echo two > answer
