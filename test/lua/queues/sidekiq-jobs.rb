# The jobs that replay-queues.ts has Sidekiq do. Of ten, one is scheduled, and another one fails at first. The process ends behind the last.
require 'sidekiq/api'

JOB_COUNT = Integer(ENV.fetch('JOB_COUNT'))

class CountedJob
  include Sidekiq::Worker
  sidekiq_retry_in { 1 }

  def perform(number)
    Sidekiq.redis do |redis|
      raise 'not this time' if (number % 10).zero? && redis.setnx("tried:#{number}", 1)
      next unless redis.incr('done') == JOB_COUNT

      Sidekiq::Stats.new
      Process.kill('TERM', Process.pid)
    end
  end
end

Sidekiq.configure_server do |config|
  config.options[:poll_interval_average] = 0.2
  config.on(:startup) do
    JOB_COUNT.times do |number|
      number % 10 == 5 ? CountedJob.perform_in(1, number) : CountedJob.set(queue: number.even? ? 'default' : 'urgent').perform_async(number)
    end
  end
end
