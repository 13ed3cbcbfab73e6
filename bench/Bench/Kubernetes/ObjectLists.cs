using System.Diagnostics;
using System.Net;
using System.Text;
using Google.Protobuf;
using WebEtcd.Bench.Operations;
using WebEtcd.Bench.Scenarios;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Kubernetes;

/// <summary>Lists a resource in pages, all at the revision of the first one.</summary>
internal static class ObjectLists
{
    /// <summary>The page size of clients such as kubectl.</summary>
    public const int ClientPage = 500;

    /// <summary>The page size of a kube-apiserver that fills its cache.</summary>
    public const int CachePage = 10_000;

    /// <summary>Returns the time that the list took, in seconds.</summary>
    /// <param name="prefersStream">Whether to use <c>RangeStream</c>, unless the server answers that it does not have that call.</param>
    /// <exception cref="IOException">A page failed, or does not fit the other pages.</exception>
    public static async Task<double> ReadAsync(DnsEndPoint server, Resource resource, int pageSize, bool prefersStream)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        var list = new PagedList(Registry.PrefixOf(resource), pageSize);
        long began = Stopwatch.GetTimestamp();
        bool isStreamed = prefersStream;
        do
        {
            isStreamed = isStreamed && await TryStreamPageAsync(caller, list);
            if (!isStreamed)
            {
                await caller.CallAsync("/etcdserverpb.KV/Range", list.Request.ToByteArray(), list.AddChunk);
            }
        }
        while (list.EndPage());
        return Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    private static async Task<bool> TryStreamPageAsync(GrpcCaller caller, PagedList list)
    {
        try
        {
            await caller.CallAsync(
                "/etcdserverpb.KV/RangeStream",
                list.Request.ToByteArray(),
                chunk => list.AddChunk(ProtoScan.Bytes(chunk, RangeStreamResponse.RangeResponseFieldNumber)));
            return true;
        }
        catch (IOException error) when (GrpcCaller.IsUnimplemented(error))
        {
            return false;
        }
    }
}

/// <summary>Compacts history as a kube-apiserver does: it remembers the revision in a key, and compacts to the revision of the time before.</summary>
internal sealed class Compactor
{
    private static readonly ByteString Key = ByteString.CopyFromUtf8("compact_rev_key");
    private long _rememberedRevision;

    /// <summary>Compacts to the revision of the last call, if there was one.</summary>
    /// <exception cref="IOException">A call failed.</exception>
    public async Task CompactAsync(DnsEndPoint server)
    {
        using GrpcCaller caller = await GrpcCaller.ConnectAsync(server);
        var remember = new TxnRequest();
        remember.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = Key, Value = ByteString.CopyFrom(Encoding.ASCII.GetBytes($"{_rememberedRevision}")) } });
        long revision = (await caller.CallAsync("/etcdserverpb.KV/Txn", remember, TxnResponse.Parser)).Header.Revision;
        if (_rememberedRevision > 0)
        {
            await caller.CallAsync("/etcdserverpb.KV/Compact", new CompactionRequest { Revision = _rememberedRevision }, CompactionResponse.Parser);
        }
        _rememberedRevision = revision;
    }
}
