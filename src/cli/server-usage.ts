/** The part of every help text that says how a server is named. */
export const serverUsage = `SERVER is HOST[:PORT], redis://[USER:PASSWORD@]HOST[:PORT][/DB], the same with rediss:// for TLS, or unix:///PATH.
Any member stands for its group or cluster, except in "tessera backup" and "tessera group apply".
  --user USER, -a, --pass PASSWORD   the login, if the URL has none; REDISCLI_AUTH may hold the password
  --tls, --cacert FILE, --cert FILE, --key FILE, --sni NAME, --insecure   as for redis-cli`;
