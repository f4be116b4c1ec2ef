// reader.py for kafkajs: node reader.js BROKERS MAX_BYTES TOPIC:FIRST:LAST ...
const { Kafka, logLevel } = require('kafkajs')
const { createHash, randomUUID } = require('crypto')

const [brokers, limit, ...ranges] = process.argv.slice(2)
const kafka = new Kafka({ brokers: brokers.split(','), connectionTimeout: 30000, logLevel: logLevel.NOTHING })

async function read(topic, first, last) {
  const maxBytes = Number(limit)
  const consumer = kafka.consumer({ groupId: randomUUID(), maxBytes, maxBytesPerPartition: maxBytes, maxWaitTimeInMs: 50 })
  await consumer.connect()
  await consumer.subscribe({ topic })
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, event => reject(event.payload.error))
    const eachMessage = async ({ message: { offset, key, value } }) => {
      console.log(`${topic} ${offset} ${key} ${createHash('sha256').update(value ?? '').digest('hex')}`)
      if (Number(offset) >= Number(last)) resolve()
    }
    consumer.run({ eachMessage }).catch(reject)
    consumer.seek({ topic, partition: 0, offset: first })
  })
  await consumer.disconnect()
}

// An unhandled rejection ends the process with exit code 1.
for (const range of ranges) read(...range.split(':'))
