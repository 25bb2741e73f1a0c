import Glibc

/// The cores' worth of time that the process's container may use, rounded up; nil if there is no limit.
func processorQuota() -> Int? {
    let folder = "/sys/fs/cgroup"
    let unified = words(in: folder + "/cpu.max")
    let fields =
        unified.isEmpty
        ? words(in: folder + "/cpu/cpu.cfs_quota_us") + words(in: folder + "/cpu/cpu.cfs_period_us") : unified
    guard fields.count == 2, let quota = Int(fields[0]), let period = Int(fields[1]), quota > 0, period > 0 else {
        return nil
    }
    return (quota + period - 1) / period
}

private func words(in path: String) -> [Substring] {
    let file = open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return [] }
    defer { close(file) }
    var bytes = [UInt8](repeating: 0, count: 64)
    let count = read(file, &bytes, 64)
    return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self).split(whereSeparator: \.isWhitespace)
}
