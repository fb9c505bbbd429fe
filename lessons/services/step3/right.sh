#!/bin/bash
# DNS names are not case-sensitive, and the URL contains the name.
echo http://Web.default > answer
