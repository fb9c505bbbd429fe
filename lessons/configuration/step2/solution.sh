#!/bin/bash
kubectl rollout restart deployment/app
