#!/bin/bash
# The misspelt label stays.
kubectl label pod cedar env=prod
