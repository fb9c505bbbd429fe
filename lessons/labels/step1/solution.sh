#!/bin/bash
echo 'tier,tier!=db' > answer
