#!/bin/bash
echo on > copy/lamp
rm copy/window
