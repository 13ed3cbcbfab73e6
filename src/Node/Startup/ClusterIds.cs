using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace WebEtcd.Node.Startup;

/// <summary>The ids of clusters and members, derived from URLs and cluster token as etcd does.</summary>
internal static class ClusterIds
{
    /// <summary>The id of a founding member: the first 8 bytes of SHA-1 over the sorted peer URLs and the token.</summary>
    public static ulong MemberId(IEnumerable<string> peerUrls, string clusterToken) =>
        Hash(Encoding.UTF8.GetBytes(string.Concat(peerUrls.Order(StringComparer.Ordinal)) + clusterToken));

    /// <summary>The id of a member that joins a running cluster. It includes the time, so that a replaced member gets another id.</summary>
    public static ulong MemberId(IEnumerable<string> peerUrls, string clusterToken, DateTimeOffset now)
    {
        byte[] data = Encoding.UTF8.GetBytes(string.Concat(peerUrls.Order(StringComparer.Ordinal)) + clusterToken + now.ToUnixTimeMilliseconds());
        return Hash(data);
    }

    /// <summary>The id of a member that has founded or joined with --join, derived from the identity of its data directory.</summary>
    public static ulong MemberId(ulong directoryId)
    {
        byte[] data = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(data, directoryId);
        return Hash([.. "join"u8, .. data]);
    }

    /// <summary>The id of a cluster, derived from the ids of its founding members.</summary>
    public static ulong ClusterId(IEnumerable<ulong> memberIds)
    {
        ulong[] ids = [.. memberIds.Order()];
        byte[] data = new byte[sizeof(ulong) * ids.Length];
        for (int i = 0; i < ids.Length; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(data.AsSpan(i * sizeof(ulong)), ids[i]);
        }

        return Hash(data);
    }

    /// <summary>
    /// The id of a restored cluster. Unlike etcd's, it depends on the restored state, so members that begin with different states refuse
    /// each other. So do the members of the old cluster, and those that were founded empty with the same flags.
    /// </summary>
    /// <param name="stateHash">Covers the founders, the tables and all records.</param>
    public static ulong RestoredClusterId(ReadOnlySpan<byte> stateHash) => Hash([.. "restore"u8, .. stateHash]);

#pragma warning disable CA5350 // No secret depends on it, and etcd's ids are SHA-1 hashes.
    private static ulong Hash(byte[] data) => BinaryPrimitives.ReadUInt64BigEndian(SHA1.HashData(data));
#pragma warning restore CA5350
}
