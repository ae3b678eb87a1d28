#!/bin/bash
# healthcheck.sh HTTP_PORT PID_FILE passes while the member is in sync. Docker restarts no unhealthy container, so this
# also does what a liveness probe would: a server that is stuck or hangs gets SIGTERM, and later SIGKILL.

port=$1
pid_file=$2
count_file=$pid_file.failures
# The failed checks in a row. One takes 5 s, and 9 s if the server hangs.
term_after=12
kill_after=30

# Prints the status of a health check. Exits with 124 if the server takes the connection and does not answer.
status_of() {
  # shellcheck disable=SC2016
  timeout 4 bash -c 'exec 3<> "/dev/tcp/127.0.0.1/$0" &&
    printf "GET /health/$1 HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 && read -r _ status _ <&3 && echo "$status"' \
    "$port" "$1" 2> /dev/null
}

count=$(cat "$count_file" 2> /dev/null)
live=$(status_of live)
outcome=$?
# The port is closed at the start, and during the last steps of a shutdown.
if [ "$live" != 503 ] && [ $outcome != 124 ] && { [ -n "$live" ] || ((count < term_after)); }; then
  rm -f "$count_file"
  [ "$(status_of in-sync)" = 200 ]
  exit
fi

echo $((++count)) > "$count_file"
if ((count == term_after)); then
  kill -TERM "$(cat "$pid_file")"
elif ((count >= kill_after)); then
  rm "$count_file"
  kill -KILL "$(cat "$pid_file")"
fi
exit 1
