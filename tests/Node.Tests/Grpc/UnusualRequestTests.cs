using System.Buffers;
using System.Text;
using WebEtcd.Node.Api.Grpc;
using WebEtcd.Node.Security;
using WebEtcd.Node.Tests.Http2;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Grpc;

/// <summary>Requests that etcd accepts, and the defaults of the protobuf library reject.</summary>
public sealed class UnusualRequestTests
{
    private const string Txn = "/etcdserverpb.KV/Txn";

    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(128, 127)]
    [InlineData(10_000, 128)]
    public async Task Transactions_nest_as_the_operations_allow_and_at_most_128_deep(int maxTxnOps, int deepest)
    {
        await using ListeningNode node = await ListeningNode.StartAsync(replace: null, $"--max-txn-ops={maxTxnOps}");
        using var client = new GrpcTestClient(node.Plain);
        TxnRequest put = new() { Success = { new RequestOp { RequestPut = new PutRequest { Key = AuthNode.Bytes("k") } } } };

        foreach (int depth in (int[])[deepest + 1, 150, 600])
        {
            Assert.Equal(EtcdErrors.TooManyOps.Message, (await client.CallAsync(Txn, GrpcTestClient.Frame(Nest(put, depth)))).Message);
        }

        Task direct = node.Get<IKeyValueService>().TxnAsync(Nest(put, deepest + 1), CallContext.None).AsTask();
        Assert.Equal(EtcdErrors.TooManyOps, (await Assert.ThrowsAsync<EtcdException>(direct.Soon)).Error);
        GrpcReply reply = await client.CallAsync(Txn, GrpcTestClient.Frame(Nest(put, deepest)));
        Assert.Equal(2, NestedMessages.Parse(TxnResponse.Parser, new ReadOnlySequence<byte>(Assert.Single(reply.Messages))).Header.Revision);
    }

    /// <summary>Unknown fields stay in the log entry, which is one level deeper than its request.</summary>
    [Theory]
    [InlineData(258, true)]
    [InlineData(259, false)]
    [InlineData(NestedMessages.MaxRecursion, false)]
    public void Unknown_groups_cannot_make_an_entry_too_deep(int depth, bool isAccepted)
    {
        const byte Start = (15 << 3) | 3, End = (15 << 3) | 4;
        byte[] groups = [.. Enumerable.Repeat(Start, depth), .. Enumerable.Repeat(End, depth)];

        Exception? error = Record.Exception(() => RequestParser.Parse(TxnRequest.Parser, new ReadOnlySequence<byte>(groups)));

        Assert.Equal(isAccepted ? null : EtcdErrors.TooManyOps.Message, error?.Message);
    }

    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task A_password_that_is_not_UTF8_signs_in_and_differs_from_its_neighbours()
    {
        await using ListeningNode node = await ListeningNode.StartAsync(replace: null, "--bcrypt-cost=4");
        using var client = new GrpcTestClient(node.Plain);
        async Task<string> CallAsync(string method, string name, string password) =>
            (await client.CallAsync($"/etcdserverpb.Auth/{method}", GrpcTestClient.Frame([.. Field(1, name), .. Field(2, password)]))).Message;

        Assert.Equal("", await CallAsync("UserAdd", "app", "\u00e4"));
        Assert.Equal("", await CallAsync("UserAdd", "job", "old"));
        Assert.Equal("", await CallAsync("UserChangePassword", "job", new string('\u00ff', 72)));
        Assert.Contains("72 bytes", await CallAsync("UserChangePassword", "job", new string('\u00ff', 73)), StringComparison.Ordinal);
        Assert.Contains("UTF-8", await CallAsync("UserAdd", "j\u00fcrg", "\u00e4"), StringComparison.Ordinal);
        await AuthNode.Of(node.Services).EnableAsync();

        // The wrong guess comes first, because failed guesses and verified passwords are both remembered.
        Assert.Equal(EtcdErrors.AuthFailed.Message, await CallAsync("Authenticate", "app", "\u00e5"));
        Assert.Equal("", await CallAsync("Authenticate", "app", "\u00e4"));
        Assert.Equal(EtcdErrors.AuthFailed.Message, await CallAsync("Authenticate", "app", "\u00e6"));
        Assert.Equal("", await CallAsync("Authenticate", "job", new string('\u00ff', 72)));
    }

    [Fact]
    public void A_hash_of_etcd_fits_its_Latin1_password()
    {
        const string HashOfEtcd = "$2a$04$ju4vJmmwFECSLSqFC9MTaeBK0WvLhlr/C2tJSdBIdva01NTkXEWoq";

        Assert.True(PasswordHash.Verify(Encoding.Latin1.GetBytes("p\u00e4ss"), HashOfEtcd));
        Assert.False(PasswordHash.Verify(Encoding.UTF8.GetBytes("p\u00e4ss"), HashOfEtcd));
    }

    [Fact]
    public void A_password_keeps_all_its_bytes()
    {
        // The second half of U+10080 looks like an escaped byte.
        byte[][] parts = [[0x80], [0xFF], [0xE2, 0x82], [0xED, 0xB2, 0x80], [.. "a"u8], [.. "\u00e4"u8], [.. "\U00010080"u8]];

        Assert.All(parts.SelectMany(first => parts.Select(second => (byte[])[.. first, .. second])), password =>
            Assert.Equal(password, PasswordText.Encode(PasswordText.Decode(password))));
    }

    private static byte[] Field(int number, string latin1) => [(byte)((number << 3) | 2), (byte)latin1.Length, .. Encoding.Latin1.GetBytes(latin1)];

    private static TxnRequest Nest(TxnRequest inner, int depth) =>
        Enumerable.Range(0, depth).Aggregate(inner, (txn, _) => new TxnRequest { Success = { new RequestOp { RequestTxn = txn } } });
}
