using System.Globalization;
using Google.Protobuf;
using WebEtcd.Node.Standby;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Following;
using WebEtcd.Storage.Bolt;
using WebEtcd.Testing;
using WebEtcd.Testing.State;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>A copy of the real etcd has the same HashKV as etcd at every revision.</summary>
[Trait(Needs.Trait, Needs.Etcd)]
public sealed class EtcdCopyTests : IAsyncDisposable
{
    private const int Keys = 12;
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly EtcdStateMachine _copy = new(TestState.Options, new MemoryRevisionStore());
    private readonly Random _random = new(7);
    private SourceConnection _connection = null!;
    private EtcdSource _source = null!;
    private ulong _index;
    private long _lastLease;

    public async ValueTask DisposeAsync()
    {
        if (_source is not null)
        {
            await _source.DisposeAsync();
        }
    }

    [Fact]
    public async Task Hashes_are_equal_at_every_revision_also_after_compactions_and_repairs()
    {
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        _connection = new SourceConnection(PatientOptions.For(new Uri($"http://{etcd.Address}")));
        _source = _connection.OpenSource();
        _copy.Restore(default, 0, 0);
        Apply(new FollowRequest { Phase = new PhaseChange { New = new FollowTables { Source = "etcd" } } });

        await WriteAsync(60);
        await CopyBackupAsync();
        await CompareAsync();

        await WriteAsync(60);
        await FollowAsync();
        await CompareAsync();

        // The source compacts revisions that the copy does not have, at a revision with a deletion.
        await WriteAsync(60);
        await CallAsync(SourceMethods.Put, new PutRequest { Key = Key(0) });
        DeleteRangeResponse deletion = await CallAsync(SourceMethods.DeleteRange, new DeleteRangeRequest { Key = Key(0) });
        await CallAsync(SourceMethods.Compact, new CompactionRequest { Revision = deletion.Header.Revision, Physical = true });
        await WriteAsync(30);
        await Assert.ThrowsAsync<SourceCompactedException>(FollowAsync);
        await CopyBackupAsync();
        await CompareAsync();

        // Both compact again.
        await WriteAsync(30);
        await FollowAsync();
        long revision = _copy.Kv.CurrentRevision - 10;
        await CallAsync(SourceMethods.Compact, new CompactionRequest { Revision = revision, Physical = true });
        Apply(new FollowRequest { CompactRevision = revision });
        await CompareAsync();
        _copy.SerializeTables();
        Assert.True(_copy.Kv.CompactPhysically(static () => false));
        await CompareAsync();
    }

    [Fact]
    public async Task A_watch_ends_before_a_revision_that_does_not_fit_into_memory()
    {
        const int LargeKeys = 80;
        await using RealEtcdServer etcd = await RealEtcdServer.StartAsync();
        _connection = new SourceConnection(PatientOptions.For(new Uri($"http://{etcd.Address}")));
        _source = new EtcdSource(_connection) { MaxRevisionBytes = static () => 3 << 20 };
        for (int i = 0; i < LargeKeys; i++)
        {
            await CallAsync(SourceMethods.Put, new PutRequest { Key = ByteString.CopyFromUtf8($"l{i}".PadRight(100_000)) });
        }

        var all = new DeleteRangeRequest { Key = Key(0), RangeEnd = ByteString.CopyFrom(0) };
        long deletion = (await CallAsync(SourceMethods.DeleteRange, all)).Header.Revision;
        List<long> revisions = [];
        LargeRevisionException error = await Assert.ThrowsAsync<LargeRevisionException>(async () =>
        {
            await foreach (SourceChanges changes in _source.WatchAsync(2, None))
            {
                revisions.AddRange(changes.Events.Select(change => change.Kv.ModRevision));
                Assert.True(changes.Revision < deletion);
            }
        });

        Assert.Equal(Enumerable.Range(2, LargeKeys).Select(revision => (long)revision), revisions);
        Assert.Equal(deletion, error.Revision);
        Assert.InRange(error.ReceivedChanges, 30, LargeKeys - 1);
    }

    private static ByteString Key(int number) => ByteString.CopyFromUtf8(string.Create(CultureInfo.InvariantCulture, $"k{number:00}"));

    private async Task CompareAsync()
    {
        long last = _copy.Kv.CurrentRevision;
        Assert.Equal((await _source.ReadStateAsync(None).Soon()).Revision, last);
        for (long revision = Math.Max(1, _copy.Kv.CompactedRevision) + 1; revision <= last; revision++)
        {
            HashKVResponse expected = await _source.HashAsync(revision, None).Soon();
            Assert.True(expected.Hash == _copy.HashKept(revision).Hash, $"The hashes differ at revision {revision} of {last}, compacted at {_copy.Kv.CompactedRevision}.");
        }
    }

    private async Task CopyBackupAsync()
    {
        string path = Path.GetTempFileName();
        try
        {
            await _source.SaveBackupAsync(path, null, None).Soon();
            using var file = BackupFile.Open(path);
            var backup = new BackupReader(file);
            StateTables tables = backup.Tables();
            using var copy = new BackupCopy(backup.History(0), tables, _copy.Kv, _copy.Follow.NextPosition(_copy.Kv.CurrentRevision), entryBytes: 500);
            foreach (LeaseChange leases in copy.Leases())
            {
                Apply(new FollowRequest { Leases = leases });
            }

            foreach (CopiedRecords entry in copy.EarlierRecords().Concat(copy.CompactedDeletions()).Concat(copy.LaterRecords()))
            {
                Apply(new FollowRequest { Records = entry });
            }
        }
        finally
        {
            File.Delete(path);
        }
    }

    private async Task FollowAsync()
    {
        long last = (await _source.ReadStateAsync(None).Soon()).Revision;
        await foreach (SourceChanges changes in _source.WatchAsync(_copy.Kv.CurrentRevision + 1, None))
        {
            foreach (CopiedRecords entry in ChangeBatches.Split(changes.Events, _copy.Follow.NextPosition(_copy.Kv.CurrentRevision), entryBytes: 500))
            {
                Apply(new FollowRequest { Records = entry });
            }

            if (changes.Revision >= last)
            {
                break;
            }
        }
    }

    private void Apply(FollowRequest request) => Assert.Null(_copy.Apply(++_index, 1, new InternalRaftRequest { Follow = request }, 0).Error);

    /// <summary>Sends random requests of all kinds that create revisions.</summary>
    private async Task WriteAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            int key = _random.Next(Keys);
            var put = new PutRequest { Key = Key(key), Value = ByteString.CopyFromUtf8($"value {i}"), Lease = _random.Next(3) == 0 ? _lastLease : 0 };
            switch (_random.Next(8))
            {
                case 0:
                    await CallAsync(SourceMethods.DeleteRange, new DeleteRangeRequest { Key = Key(key), RangeEnd = Key(key + _random.Next(1, 4)) });
                    break;
                case 1:
                    await CallAsync(SourceMethods.Txn, new TxnRequest
                    {
                        Success =
                        {
                            new RequestOp { RequestPut = put },
                            new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = Key(key + 1) } },
                            new RequestOp { RequestPut = new PutRequest { Key = Key(key + 2) } },
                        },
                    });
                    break;
                case 2 when _lastLease > 0:
                    await CallAsync(SourceMethods.LeaseRevoke, new LeaseRevokeRequest { ID = _lastLease });
                    _lastLease = 0;
                    break;
                case 3 when _lastLease == 0:
                    _lastLease = (await CallAsync(SourceMethods.LeaseGrant, new LeaseGrantRequest { TTL = 3600 })).ID;
                    break;
                default:
                    await CallAsync(SourceMethods.Put, put);
                    break;
            }
        }
    }

    private Task<TResponse> CallAsync<TRequest, TResponse>(global::Grpc.Core.Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class
        where TResponse : class => _connection.CallAsync(method, request, None, isRepeatable: false).Soon();
}
