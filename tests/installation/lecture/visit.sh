#!/bin/sh
# Records a visit in the database, and responds with this image's version and the number of visits.
if count=$(wget -q -O - http://db:5000/add); then
  printf 'Content-Type: text/plain\r\n\r\n%s %s\n' "$VERSION" "$count"
else
  printf 'Status: 502 Bad Gateway\r\n\r\nthe database did not respond\n'
fi
