# A Sidekiq job. Run as a program, this is its producer: see job-queue.ts.
require "sidekiq"

class RecordJob
  include Sidekiq::Worker

  def perform(number)
    File.write("completed", "#{number}\n", mode: "a")
  end
end

if $PROGRAM_NAME == __FILE__
  $stdout.sync = true
  $stdin.each_line do |line|
    line.split.each do |number|
      RecordJob.set(queue: %w[critical default low][number.to_i % 3]).perform_async(number)
      puts "enqueued #{number}"
    rescue => error
      puts "error #{error.inspect}"
    end
    puts "ready"
  end
end
