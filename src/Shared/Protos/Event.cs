using Google.Protobuf;

namespace WebEtcd.Shared.Protos;

/// <summary>
/// All watchers of a key receive the same immutable event. So an event is encoded once, for the first response, and later responses reuse the bytes.
/// </summary>
public sealed partial class Event : IEncodedOnce
{
    /// <summary>The encoding of larger events is not cached. Copying their value takes most of the time anyway, and a cache would hold the value in memory a second time.</summary>
    private const int MaxCachedValueBytes = 16 * 1024;

    private byte[]? _encoding;

    /// <inheritdoc/>
    byte[]? IEncodedOnce.Json { get; set; }

    /// <inheritdoc/>
    bool IEncodedOnce.IsEncodingCached => IsEncodingCached;

    /// <summary>Bytes of keys and values.</summary>
    public long PayloadBytes => (Kv is null ? 0L : Kv.Key.Length + Kv.Value.Length) + (PrevKv is null ? 0 : PrevKv.Key.Length + PrevKv.Value.Length);

    internal bool IsEncodingCached => (Kv?.Value.Length ?? 0) + (PrevKv?.Value.Length ?? 0) <= MaxCachedValueBytes;

    internal byte[] Encoding => _encoding ??= this.ToByteArray();
}

/// <summary>An immutable message that is part of many responses.</summary>
public interface IEncodedOnce
{
    /// <summary>The cached JSON encoding. Any thread may set it, because all threads produce the same bytes.</summary>
    byte[]? Json { get; set; }

    /// <summary>Whether the message is small enough to cache its encodings.</summary>
    bool IsEncodingCached { get; }
}
