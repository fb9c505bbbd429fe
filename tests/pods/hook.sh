#!/bin/sh
# A CGI program that notes an HTTP hook in the pod's journal. The path is /CONTAINER/HOOK.
echo "${PATH_INFO#/}" | tr / ' ' >>/test/journal
printf 'Content-Type: text/plain\r\n\r\n'
