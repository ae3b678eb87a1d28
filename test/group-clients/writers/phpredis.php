<?php
// Writes with phpredis. writers.ts describes the arguments and the output.
[, , $port, $key] = $argv;
for ($i = 0; ; $i++) {
    try {
        // As each request of a web server does.
        $client = new Redis();
        $client->pconnect('127.0.0.1', (int) $port);
        echo $client->rPush($key, $i) === false ? "error {$client->getLastError()}\n" : "ok $i\n";
    } catch (RedisException $error) {
        echo "error {$error->getMessage()}\n";
    }
    $client = null;
    usleep(25000);
}
