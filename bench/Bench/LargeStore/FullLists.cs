using System.Net;
using Google.Protobuf;
using WebEtcd.Bench.Operations;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.LargeStore;

/// <summary>Reads all keys, as kube-apiserver does at its start. Responses are checked by their length, because decoding would take longer than the server's work.</summary>
internal static class FullLists
{
    public const int PageKeys = 10_000;

    private const string RangePath = "/etcdserverpb.KV/Range";
    private const string StreamPath = "/etcdserverpb.KV/RangeStream";

    /// <summary>Reads all pages at one revision.</summary>
    public static async Task ReadPagesAsync(DnsEndPoint server, KeySpace keys)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        long revision = await Revisions.NewestAsync(caller);
        long bytes = 0;
        for (int first = 0; first < keys.Keys; first += PageKeys)
        {
            RangeRequest page = RangeFrom(keys, first);
            (page.Limit, page.Revision) = (PageKeys, revision);
            await caller.CallAsync(RangePath, page.ToByteArray(), response => bytes += response.Length);
        }
        RequireAllBytes(keys, bytes);
    }

    public static async Task<bool> HasRangeStreamAsync(DnsEndPoint server)
    {
        try
        {
            await GrpcCaller.CallOnceAsync(server, StreamPath, new RangeRequest { Key = ByteString.CopyFromUtf8("none") }, RangeStreamResponse.Parser);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    public static async Task ReadStreamAsync(DnsEndPoint server, KeySpace keys)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        long bytes = 0;
        await caller.CallAsync(StreamPath, RangeFrom(keys, 0).ToByteArray(), part => bytes += part.Length);
        RequireAllBytes(keys, bytes);
    }

    /// <exception cref="IOException">The server counts another number of keys.</exception>
    public static async Task RequireAllKeysAsync(DnsEndPoint server, KeySpace keys)
    {
        RangeRequest request = RangeFrom(keys, 0);
        request.CountOnly = true;
        long count = (await GrpcCaller.CallOnceAsync(server, RangePath, request, RangeResponse.Parser)).Count;
        if (count != keys.Keys)
        {
            throw new IOException($"the server has {count} of {keys.Keys} keys");
        }
    }

    private static RangeRequest RangeFrom(KeySpace keys, int number)
    {
        byte[] key = new byte[keys.KeySize];
        KeySpace.WriteKey(key, number);
        return new RangeRequest { Key = ByteString.CopyFrom(key), RangeEnd = ByteString.CopyFrom(keys.RangeEnd()) };
    }

    private static void RequireAllBytes(KeySpace keys, long bytes)
    {
        if (bytes < keys.TotalBytes)
        {
            throw new IOException($"a list of {keys.Keys} keys has only {bytes} bytes");
        }
    }
}
