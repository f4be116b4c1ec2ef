// Follows a topic with a library for server-sent events, on its defaults: event_source.js LIBRARY URL
// Prints "open" for each connection, and the data of each message.
const [library, url] = process.argv.slice(2);
const exported = require(library);
const source = new (exported.EventSourcePolyfill ?? exported.EventSource ?? exported)(url);
source.onopen = () => console.log("open");
source.onmessage = message => console.log(message.data);
source.onerror = () => {};
