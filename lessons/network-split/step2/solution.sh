#!/bin/bash
kubelab kill node01
