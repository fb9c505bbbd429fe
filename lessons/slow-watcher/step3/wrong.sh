#!/bin/bash
# This updates the changed object, but leaves the deleted object in the local copy.
echo on > copy/lamp
