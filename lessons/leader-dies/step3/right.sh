#!/bin/bash
# Capital letters do not matter.
echo "$(tr a-z A-Z < answer)." > answer
