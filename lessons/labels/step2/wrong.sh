#!/bin/bash
# The misspelt label stays.
kubectl label pod cedar env=prod
# ---
# This also removes a correct label.
kubectl label pod cedar env=prod emv- tier-
# Advice: tier=cache
kubectl label pod cedar tier=cache
