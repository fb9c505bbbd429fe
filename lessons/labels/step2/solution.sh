#!/bin/bash
kubectl label pod cedar env=prod emv-
