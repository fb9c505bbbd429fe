#!/bin/bash
kubectl create namespace shop
kubectl create serviceaccount robot -n shop
