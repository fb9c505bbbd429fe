#!/bin/bash
# Capital letters do not matter.
echo "$(tr '[:lower:]' '[:upper:]' < answer)." > answer
