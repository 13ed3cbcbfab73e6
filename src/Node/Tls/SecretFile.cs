using WebEtcd.Shared.Secrets;

namespace WebEtcd.Node.Tls;

/// <summary>The file of --tls-secret-file. It is read for each handshake, and once a second for the open connections. Thread-safe.</summary>
internal sealed class SecretFile(string path, ILogger logger)
{
    private readonly ReloadedFile<ClusterSecret> _file = new([path], content => ClusterSecret.Parse(content[0]), logger);
    private volatile ClusterSecret? _last;

    public string Path => path;

    /// <summary>The content at the last read, for callers that must not wait for a disk.</summary>
    public ClusterSecret Last => _last ?? Read();

    /// <summary>Why the file cannot be used now; null if it can.</summary>
    public string? Problem => _file.Problem;

    /// <exception cref="IOException">The file is not valid, and has never been valid since the start.</exception>
    public ClusterSecret Read() => _last = _file.Current;
}
