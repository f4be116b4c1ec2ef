// What steady_writer.py does, by kafkajs: node steady_writer.js kafkajs BROKERS TOPIC
const { Kafka, logLevel } = require('kafkajs')

const [client, brokers, topic] = process.argv.slice(2)
let running = true
process.on('SIGTERM', () => { running = false })

async function main() {
  const kafka = new Kafka({ clientId: 'steady', brokers: brokers.split(','), logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  for (let number = 0; running; number++) {
    await producer.send({ topic, acks: -1, messages: [{ partition: 0, value: `${client} ${number}` }] })
    console.log(number)
  }
  await producer.disconnect()
}

main().catch(error => {
  console.error(error)
  process.exit(1)
})
