#!/bin/bash
echo web.default > answer
