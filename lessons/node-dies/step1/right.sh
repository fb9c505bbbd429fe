#!/bin/bash
# The random part of a Pod's name can contain "db".
echo web-7db5c9f6d4-xdb2k > answer
# ---
# Capital letters do not matter.
echo Web > answer
