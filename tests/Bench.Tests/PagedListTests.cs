using Google.Protobuf;
using WebEtcd.Bench.Kubernetes;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Bench.Tests;

public sealed class PagedListTests
{
    private readonly PagedList _list = new("/p/", pageSize: 2);

    [Fact]
    public void Later_pages_follow_the_last_key_at_the_revision_of_the_first()
    {
        Add(["/p/a"]);
        Add(["/p/b"], revision: 7, count: 3, more: true);
        Assert.True(_list.EndPage());
        Assert.Equal(("/p/b\0", 7), (_list.Request.Key.ToStringUtf8(), _list.Request.Revision));

        Add(["/p/c"]);
        Add([], revision: 9, count: 1);
        Assert.False(_list.EndPage());
        Assert.Equal(7, _list.Request.Revision);
    }

    [Fact]
    public void A_revision_behind_a_full_page_is_not_read()
    {
        Add(["/p/a", "/p/b"]);
        Add([], revision: 7, count: 2);

        Assert.Contains("no revision", Assert.Throws<IOException>(() => _list.EndPage()).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_later_page_must_count_the_remaining_keys(long count)
    {
        Add(["/p/a", "/p/b"], revision: 7, count: 5, more: true);
        Assert.True(_list.EndPage());

        Add(["/p/c", "/p/d"], revision: 7, count);

        Assert.Contains("does not fit", Assert.Throws<IOException>(() => _list.EndPage()).Message, StringComparison.Ordinal);
    }

    private void Add(string[] keys, long revision = 0, long count = 0, bool more = false) => _list.AddChunk(
        new RangeResponse
        {
            Header = revision == 0 ? null : new ResponseHeader { Revision = revision },
            Kvs = { keys.Select(key => new KeyValue { Key = ByteString.CopyFromUtf8(key) }) },
            Count = count,
            More = more,
        }.ToByteArray());
}
