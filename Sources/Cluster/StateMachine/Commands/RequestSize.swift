package enum RequestSize {
    /// The largest body of a request, and so the largest deployment. The events of a command go into one log entry of
    /// at most 4 MiB, of which they need the rest for themselves.
    package static let byteLimit = (4 << 20) - (128 << 10)
}
