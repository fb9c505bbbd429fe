#!/bin/bash
# One might expect that the write which was under way is lost.
echo 1 > answer
