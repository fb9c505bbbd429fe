#!/bin/bash
kubelab kill node01
echo web > answer
