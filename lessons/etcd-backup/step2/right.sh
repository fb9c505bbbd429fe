#!/bin/bash
# Capital letters and punctuation do not matter.
echo No. > answer
