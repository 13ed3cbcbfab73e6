namespace WebEtcd.Http2;

/// <summary>
/// The memory of one connection, as a feature of its transport. A connection without it has only its own limits. Thread-safe, and no
/// member waits.
/// </summary>
internal interface IConnectionMemory
{
    /// <summary>How many more bytes may wait to be sent, on all connections together. Can be negative.</summary>
    long FreeSendBytes { get; }

    /// <summary>Whether this connection holds so many unsent bytes that further large responses should wait before they are built.</summary>
    bool IsBackedUp { get; }

    /// <summary>Whether there are so many connections that each should keep only small buffers and few objects for reuse.</summary>
    bool IsCrowded { get; }

    /// <summary>Sets how many bytes of this connection wait to be sent, and no handler counts.</summary>
    void ReportUnsent(long bytes);

    /// <summary>Records that the client has made room for more bytes of a response.</summary>
    void MarkProgress();

    /// <summary>Admits a call before it has any effect. Pass the bytes to <see cref="EndCall"/>.</summary>
    bool TryBeginCall(CallKind kind, out int bytes);

    void EndCall(CallKind kind, int bytes);
}

internal enum CallKind
{
    /// <summary>A gRPC call that ends with its response.</summary>
    Request,

    /// <summary>A gRPC stream that its client keeps open.</summary>
    Stream,

    /// <summary>A gRPC call that may wait for days before its response, as that for a lock does.</summary>
    Waiting,

    /// <summary>A request that the fallback server answers. It may be a stream.</summary>
    Forwarded,
}
