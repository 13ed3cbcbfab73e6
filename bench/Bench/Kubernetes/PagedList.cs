using Google.Protobuf;
using WebEtcd.Bench.Operations;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Kubernetes;

/// <summary>
/// The state of one list. Like kube-apiserver, it reads no chunk after the one that fills a page, and takes the revision and the count
/// from the last chunk that it has read.
/// </summary>
internal sealed class PagedList(string prefix, int pageSize)
{
    private long _pageKeys;
    private long? _remainingKeys;
    private long _revision;
    private long _count;
    private bool _hasMore;

    /// <summary>The request for the next page.</summary>
    public RangeRequest Request { get; } = new()
    {
        Key = ByteString.CopyFromUtf8(prefix),
        RangeEnd = ByteString.CopyFrom(Registry.EndOf(prefix)),
        Limit = pageSize,
    };

    /// <summary>Reads an encoded <c>RangeResponse</c>: a chunk of a stream, or a whole page.</summary>
    public void AddChunk(ReadOnlySpan<byte> chunk)
    {
        if (_pageKeys >= pageSize)
        {
            return;
        }

        _revision = ProtoScan.Varint(ProtoScan.Bytes(chunk, RangeResponse.HeaderFieldNumber), ResponseHeader.RevisionFieldNumber);
        _count = ProtoScan.Varint(chunk, RangeResponse.CountFieldNumber);
        _hasMore = ProtoScan.Varint(chunk, RangeResponse.MoreFieldNumber) != 0;
        ReadOnlySpan<byte> last = default;
        for (int position = 0; ProtoScan.TryNext(chunk, RangeResponse.KvsFieldNumber, ref position, out ReadOnlySpan<byte> keyValue); _pageKeys++)
        {
            last = keyValue;
        }

        Request.Key = ByteString.CopyFrom([.. ProtoScan.Bytes(last, KeyValue.KeyFieldNumber), 0]);
    }

    /// <summary>Checks the page that was read. Returns whether another one follows.</summary>
    /// <exception cref="IOException">The page has no revision, or its count does not fit the list.</exception>
    public bool EndPage()
    {
        Request.Revision = Request.Revision == 0 ? _revision : Request.Revision;
        if (Request.Revision == 0)
        {
            throw new IOException($"the first page of {prefix} has no revision");
        }

        if (_count != (_remainingKeys ?? _count) || _hasMore != (_count > _pageKeys))
        {
            throw new IOException($"a page of {prefix} with {_pageKeys} keys has the count {_count}, which does not fit the list");
        }

        _remainingKeys = _count - _pageKeys;
        _pageKeys = 0;
        return _hasMore;
    }
}
