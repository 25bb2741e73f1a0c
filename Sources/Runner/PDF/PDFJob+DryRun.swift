package import JobKit

extension PDFJob: DryRunJob {
    /// It only writes a file.
    package static func admitToDryRun(_ with: JobArguments) {}
}
