using Google.Protobuf;
using WebEtcd.Node.Services;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>Writes of clients that a copy sends to its source, the real etcd.</summary>
[Trait(Needs.Trait, Needs.Etcd)]
public sealed class WriteForwarderTests
{
    private const ulong OwnClusterId = 5;
    private static readonly PutRequest Put = new() { Key = ByteString.CopyFromUtf8("a") };
    private bool _isCopy = true;
    private long _ownRevision;

    [Fact]
    public async Task A_response_waits_until_the_copy_has_the_revision()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(PatientOptions.For(new Uri($"http://{etcd.Address}")));
        WriteForwarder forwarder = Create(connection);
        await using EtcdSource source = connection.OpenSource();
        long before = (await source.ReadStateAsync(CancellationToken.None).Soon()).Revision;

        Task<PutResponse> response = SendAsync(forwarder);

        while ((await source.ReadStateAsync(CancellationToken.None).Soon()).Revision == before)
        {
        }

        Assert.False(response.IsCompleted);
        Volatile.Write(ref _ownRevision, before + 1);
        ResponseHeader header = (await response.Soon()).Header;
        Assert.Equal((before + 1, OwnClusterId), (header.Revision, header.ClusterId));
    }

    [Fact]
    public async Task During_a_takeover_a_write_waits_and_then_goes_to_the_cluster_that_accepts_it()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(PatientOptions.For(new Uri($"http://{etcd.Address}")));
        WriteForwarder forwarder = Create(connection);
        await using EtcdSource source = connection.OpenSource();
        await source.FenceAsync(CancellationToken.None).Soon();

        Task<PutResponse> written = SendAsync(forwarder);
        Volatile.Write(ref _isCopy, false);

        Assert.Equal(77, (await written.Soon()).Header.Revision);
    }

    [Fact]
    public async Task An_error_of_the_source_reaches_the_client()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        using SourceConnection connection = new(PatientOptions.For(new Uri($"http://{etcd.Address}")));
        WriteForwarder forwarder = Create(connection);

        EtcdException error = await Assert.ThrowsAsync<EtcdException>(
            () => forwarder.SendAsync(SourceMethods.Put, new PutRequest { Key = Put.Key, Lease = 9 }, CallContext.None, RunHereAsync, static response => response.Header).AsTask().Soon());

        Assert.Equal(EtcdErrors.LeaseNotFound, error.Error);
        Assert.Equal(0, (await forwarder.RenewAsync(new LeaseKeepAliveRequest { ID = 9 }, CancellationToken.None).AsTask().Soon()).TTL);
    }

    [Fact]
    public async Task A_refused_login_of_the_copy_is_not_that_of_its_client()
    {
        await using ScriptedMember member = await ScriptedMember.StartAsync((_, _) => throw new EtcdException(EtcdErrors.AuthFailed));
        using SourceConnection connection = new(PatientOptions.For(member.Address));

        EtcdError error = (await Assert.ThrowsAsync<EtcdException>(() => SendAsync(Create(connection)).Soon())).Error;

        Assert.Equal(StatusCode.Unavailable, error.Code);
        Assert.Contains("--follow-user", error.Message, StringComparison.Ordinal);
    }

    private static ValueTask<PutResponse> RunHereAsync(PutRequest request, CallContext context) => ValueTask.FromResult(new PutResponse { Header = new ResponseHeader { Revision = 77 } });

    private static Task<PutResponse> SendAsync(WriteForwarder forwarder) => forwarder.SendAsync(SourceMethods.Put, Put, CallContext.None, RunHereAsync, static response => response.Header).AsTask();

    private WriteForwarder Create(SourceConnection connection) => new(
        connection,
        () => Volatile.Read(ref _isCopy),
        () => Volatile.Read(ref _ownRevision),
        new ResponseHeaders(OwnClusterId, 6, TestParts.State()),
        TimeProvider.System)
    {
        RequireSameSource = static () => { },
    };
}
