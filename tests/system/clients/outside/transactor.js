// Runs the steps of ../transactions.py from standard input: node transactor.js BROKERS
const { Kafka, logLevel } = require('kafkajs')

const kafka = new Kafka({ brokers: process.argv[2].split(','), logLevel: logLevel.NOTHING })
const producers = {}
const open = {}

const steps = {
  // kafkajs sends InitProducerId with its first transaction.
  async init(name, transactionalId, timeoutMs) {
    producers[name] = kafka.producer({ transactionalId, transactionTimeout: Number(timeoutMs), idempotent: true, maxInFlightRequests: 1 })
    await producers[name].connect()
    open[name] = await producers[name].transaction()
  },
  async begin(name) { if (!open[name].isActive()) open[name] = await producers[name].transaction() },
  async send(name, topic, value) { await open[name].send({ topic, messages: [{ partition: 0, value }] }) },
  async offset(name, consumerGroupId, topic, offset) {
    await open[name].sendOffsets({ consumerGroupId, topics: [{ topic, partitions: [{ partition: 0, offset }] }] })
  },
  async commit(name) { await open[name].commit() },
  async abort(name) { await open[name].abort() },
  async read(topic, isolation) {
    const consumer = kafka.consumer({ groupId: `${topic}-${isolation}`, readUncommitted: isolation === 'read_uncommitted', maxWaitTimeInMs: 100 })
    const values = []
    await consumer.subscribe({ topic, fromBeginning: true })
    await new Promise(done => consumer.run({ eachMessage: async ({ message }) => `${message.value}` === 'end' ? done() : values.push(message.value) }))
    await consumer.disconnect()
    return values.join(' ')
  },
}

require('readline').createInterface({ input: process.stdin }).on('line', line => {
  const [verb, ...words] = line.split(' ')
  steps[verb](...words).then(said => console.log('ok', said ?? ''), error => console.log('error', error.type, error.message))
})
