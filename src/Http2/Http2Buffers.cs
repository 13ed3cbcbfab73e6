using System.Buffers;

namespace WebEtcd.Http2;

/// <summary>Where all connections of the process get their buffers.</summary>
internal static class Http2Buffers
{
    /// <summary>Another pool must accept the arrays of the runtime's pool, since connections may still hold some.</summary>
    public static ArrayPool<byte> Pool { get; set; } = ArrayPool<byte>.Shared;
}
