/**
 * Generates background write load cheaply. It uses gRPC, because HTTP/2 multiplexes all requests on one connection.
 * These writes are not checked, so responses are awaited but not parsed.
 */
import { type ClientHttp2Session, connect } from 'node:http2'
import type { ClusterNode } from '../../harness/index.ts'

export class LoadGenerator {
  private session: ClientHttp2Session | undefined

  constructor(private readonly endpoint: ReturnType<ClusterNode['endpoint']>) {}

  put(): Promise<void> {
    return new Promise((resolve, reject) => {
      const stream = this.connected().request({
        ':method': 'POST',
        ':path': '/etcdserverpb.KV/Put',
        'content-type': 'application/grpc',
        te: 'trailers',
      })
      // Reject with the underlying cause, because only the cause shows whether the connection was ever established.
      stream.on('error', (error) => reject(error.cause ?? error))
      stream.on('close', resolve)
      stream.resume()
      stream.end(put)
    })
  }

  close(): void {
    this.session?.destroy()
  }

  private connected(): ClientHttp2Session {
    if (this.session === undefined || this.session.destroyed) {
      const { host, port } = this.endpoint
      this.session = connect(`http://${host}:${port}`)
      // Ignore session errors here, because each pending request receives the error too.
      this.session.on('error', () => {})
    }
    return this.session
  }
}

/** Encodes a short string field of a protobuf message: tag, length, bytes. */
const field = (number: number, text: string): Buffer =>
  Buffer.concat([Buffer.from([number * 8 + 2, text.length]), Buffer.from(text)])

const message = Buffer.concat([field(1, 'load'), field(2, '1')])
/** The gRPC frame: a compression flag (0), a four-byte length, and the message. */
const put = Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message])
