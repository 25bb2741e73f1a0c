enum ThalwegVersion {
    static let current = "0.3.0"
}
