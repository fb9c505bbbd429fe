#!/bin/bash
# This answer omits order-2, whose change would also be rolled back.
kubelab save evening && ./next-morning
echo order-4 > answer
