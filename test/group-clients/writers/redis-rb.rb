# Writes with redis-rb. writers.ts describes the arguments and the output.
require 'redis'

mode, ports, key = ARGV
addresses = ports.split(',').map { |port| { host: '127.0.0.1', port: port.to_i } }
client = mode == 'address' ? Redis.new(addresses[0]) : Redis.new(url: 'redis://mymaster', sentinels: addresses)
$stdout.sync = true
0.step do |i|
  begin
    client.rpush(key, i)
    puts "ok #{i}"
  rescue Redis::BaseError => e
    puts "error #{e}"
  end
  sleep 0.025
end
