#!/bin/bash
kubelab cut node01
echo 2 > answer
