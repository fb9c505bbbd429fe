#!/bin/bash
# What the list does not mention stays in the copy for ever.
echo on > copy/lamp
