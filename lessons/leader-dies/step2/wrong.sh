#!/bin/bash
# It is tempting to assume that the in-flight write was lost, but no confirmed write is missing.
echo 1 > answer
