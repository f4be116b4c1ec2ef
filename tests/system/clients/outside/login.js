// login.js LOGINS: see secure_clients.py.
const fs = require('fs')
const { Kafka, logLevel } = require('kafkajs')

async function write(login) {
  const identity = login.identity ? fs.readFileSync(login.identity) : undefined
  const producer = new Kafka({
    brokers: [login.server],
    logLevel: logLevel.NOTHING,
    retry: { retries: 0 },
    connectionTimeout: 10000,
    reauthenticationThreshold: 1000,
    ssl: login.protocol.endsWith('SSL') && { ca: fs.readFileSync(login.ca), cert: identity, key: identity },
    sasl: login.mechanism ? {
      mechanism: login.mechanism,
      username: login.user,
      password: login.secret,
      oauthBearerProvider: async () => ({ value: login.secret }),
    } : undefined,
  }).producer()
  await producer.connect()
  for (let i = 0; i < login.records; i++) {
    await producer.send({ topic: login.topic, messages: [{ value: login.name }] })
    await new Promise(resolve => setTimeout(resolve, 100))
  }
  await producer.disconnect()
  return 'ok'
}

async function main() {
  for (const login of JSON.parse(process.argv[2])) console.log(login.name, await write(login).catch(String))
  process.exit(0)
}

main()
