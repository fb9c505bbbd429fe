#!/bin/bash
# An order that was changed goes back too.
kubelab save evening && ./next-morning
echo order-4 > answer
