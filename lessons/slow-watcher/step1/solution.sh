#!/bin/bash
./changes-since "$(cat version)" | awk '/opened/ {print $NF}' > answer
