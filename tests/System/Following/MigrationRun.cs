using System.Diagnostics;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using static WebEtcd.SystemTests.Following.RootClient;

namespace WebEtcd.SystemTests.Following;

/// <summary>
/// One seed: random ordinary things happen to a real etcd while it is followed. Then the copy takes over while a client writes, or the source is
/// restored from an older backup. The copy must never lose or mix keys, be more open than the source, give a lock away or serve a stale read.
/// </summary>
internal sealed class MigrationRun(int seed, Migration pair, bool canRestore)
{
    private const int Keys = 8;

    private readonly Random _random = new(seed);
    private readonly SortedDictionary<string, (string Value, long Lease)> _model = new(StringComparer.Ordinal);
    private string[] _copyFlags = [];
    private bool _forwards;
    private bool _isAuthOn;
    private int _passwords;
    private int _writes;
    private long _lease;
    private long _compacted;

    private RootClient Source => pair.Source;

    private RootClient Copy => pair.Copy;

    public async Task RunAsync()
    {
        await pair.StartSourceAsync();
        await Source.AddRootAsync();
        await Source.AddUserAsync("app", "password-0");
        await RepeatAsync(1 + _random.Next(10), WriteAsync);
        if (Chance(20) && canRestore)
        {
            Note("the source was once restored with a raised revision");
            await pair.SaveBackupAsync();
            await pair.RestoreSourceAsync(bump: 1000);
            _compacted = await Source.RevisionAsync();
        }

        _forwards = Chance(50);
        _copyFlags = [$"--follow-user={Login}", $"--follow-forward-writes={(_forwards ? "true" : "false")}"];
        await pair.StartCopyAsync(_copyFlags);
        await RepeatAsync(_random.Next(5, 30), DisturbAsync);
        await (Chance(30) && canRestore ? LoseHistoryAsync() : TakeOverAsync());
    }

    private static void Note(string text) => TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {text}");

    private static async Task RepeatAsync(int count, Func<Task> action)
    {
        for (int i = 0; i < count; i++)
        {
            await action();
        }
    }

    private bool Chance(int percent) => _random.Next(100) < percent;

    private Task DisturbAsync() => _random.Next(100) switch
    {
        < 45 => WriteAsync(),
        < 62 => ReadAtCopyAsync(),
        < 74 => CompactAsync(),
        < 83 => ChangeUsersAsync(),
        < 93 => ToggleLinkAsync(),
        < 96 => RestartSourceAsync(),
        < 98 => RestoreWholeHistoryAsync(),
        _ => RestartCopyAsync(),
    };

    private async Task WriteAsync()
    {
        string key = $"k/{_random.Next(Keys)}";
        int kind = _random.Next(10);
        if (kind == 0)
        {
            await Source.CallAsync("KV/DeleteRange", new DeleteRangeRequest { Key = Bytes(key) }, DeleteRangeResponse.Parser);
            _model.Remove(key);
        }
        else if (kind == 1 && _lease != 0)
        {
            await Source.CallAsync("Lease/LeaseRevoke", new LeaseRevokeRequest { ID = _lease }, LeaseRevokeResponse.Parser);
            _model.Where(item => item.Value.Lease == _lease).ToList().ForEach(item => _model.Remove(item.Key));
            _lease = 0;
        }
        else
        {
            _lease = kind < 4 && _lease == 0 ? await Source.GrantAsync(3600) : _lease;
            await PutAsync(key, kind < 4 ? _lease : 0);
        }
    }

    private async Task<string> PutAsync(string key, long lease = 0)
    {
        string value = $"v{++_writes}";
        await Source.PutAsync(key, value, lease);
        _model[key] = (value, lease);
        return value;
    }

    private async Task ReadAtCopyAsync()
    {
        string value = await PutAsync("k/read");
        TimeSpan timeout = pair.Link.IsCut ? TimeSpan.FromMilliseconds(200) : RootClient.Timeout;
        Answer<RangeResponse> read = await Copy.TryAsync("KV/Range", new RangeRequest { Key = Bytes("k/read") }, RangeResponse.Parser, timeout);
        Assert.True(!read.IsOk || read.Value.Kvs.SingleOrDefault()?.Value.ToStringUtf8() == value, $"a linearizable read is stale: {read}");
    }

    private async Task CompactAsync()
    {
        int back = Chance(50) ? 0 : _random.Next(5);
        long revision = await Source.RevisionAsync() - back;
        if (revision > Math.Max(1, _compacted))
        {
            Note($"compact at {revision}");
            await Source.CallAsync("KV/Compact", new CompactionRequest { Revision = revision, Physical = true }, CompactionResponse.Parser);
            _compacted = revision;
        }
    }

    private async Task ChangeUsersAsync()
    {
        if (Chance(50) && !_isAuthOn)
        {
            Note("enable authentication");
            await Source.EnableAuthenticationAsync();
            _isAuthOn = true;
            return;
        }

        Note("change a password");
        await Source.ChangePasswordAsync("app", $"password-{++_passwords}");
    }

    private Task ToggleLinkAsync()
    {
        Note(pair.Link.IsCut ? "heal the link" : "cut the link");
        Action toggle = pair.Link.IsCut ? pair.Link.Heal : pair.Link.Cut;
        toggle();
        return Task.CompletedTask;
    }

    private async Task RestartSourceAsync()
    {
        Note("restart the source");
        await pair.KillSourceAsync();
        await pair.StartSourceAsync();
    }

    private Task RestartCopyAsync()
    {
        Note("restart the copy");
        pair.Link.Heal();
        return pair.StartCopyAsync(_copyFlags);
    }

    /// <summary>A backup with all revisions is the same history, so the copy goes on.</summary>
    private async Task RestoreWholeHistoryAsync()
    {
        if (canRestore)
        {
            Note("restore the source from a backup of all revisions");
            await CatchUpAsync();
            await pair.SaveBackupAsync();
            await pair.RestoreSourceAsync(bump: 0);
            await CatchUpAsync();
        }
    }

    private async Task CatchUpAsync()
    {
        pair.Link.Heal();
        await PutAsync("k/last");
        await pair.WaitForCopyAsync();
    }

    private async Task LoseHistoryAsync()
    {
        await pair.SaveBackupAsync();
        await RepeatAsync(_random.Next(4), WriteAsync);
        await CatchUpAsync();
        long revision = await Copy.RevisionAsync();
        int bump = ((int[])[0, 0, 2, 1_000_000])[_random.Next(4)];
        Note($"restore the source from an older backup, raised by {bump}");
        pair.Link.Cut();
        await pair.RestoreSourceAsync(bump);
        await RepeatAsync(_random.Next(12), () => Source.PutAsync($"k/{_random.Next(2 * Keys)}", "other history"));
        if (Chance(50))
        {
            var compaction = new CompactionRequest { Revision = await Source.PutAsync("k/0", "other history"), Physical = true };
            await Source.CallAsync("KV/Compact", compaction, CompactionResponse.Parser);
        }

        pair.Link.Heal();
        await Eventually.TrueAsync("the copy stops", async () =>
        {
            Assert.True(await Copy.RevisionAsync() == revision, "the copy has taken revisions of another history");
            return (await pair.ReadMetricsAsync()).Contains("webetcd_follow_other_history 1", StringComparison.Ordinal);
        });
        await AssertKeysAsync();
        CommandRun refused = await pair.TakeOverAsync("--fence");
        Assert.True(refused.ExitCode == 1 && refused.Output.Contains("a different history", StringComparison.Ordinal), refused.Output);
        Assert.True((await Source.TryPutAsync("own", "1")).IsOk, "the source refuses writes after a refused takeover");
        await pair.TakeOverEventuallyAsync("--without-source");
        await AssertKeysAsync();
        await AssertWritableAsync();
    }

    private async Task TakeOverAsync()
    {
        pair.Link.Heal();
        if (Chance(15))
        {
            await RefuseWithAlarmAsync();
        }

        Note("take over");
        await using HeldLock? held = Chance(30) ? await HeldLock.TakeAsync(Source, pair.SourceUrl) : null;
        using var end = new CancellationTokenSource();
        Task<int> writing = Chance(70) ? WriteUntilAsync(_forwards && Chance(50) ? pair.CopyUrl : pair.SourceUrl, end.Token) : Task.FromResult(0);
        try
        {
            await pair.TakeOverEventuallyAsync("--fence");
        }
        finally
        {
            await end.CancelAsync();
        }

        int acknowledged = await writing;
        Assert.True((await Copy.ListAsync("written/")).Count >= acknowledged, "acknowledged writes are lost");
        Assert.Contains("corrupt cluster", (await Source.TryPutAsync("own", "1")).Text, StringComparison.Ordinal);
        await AssertKeysAsync();
        await AssertUsersAsync();
        await AssertWritableAsync();
        for (var clock = Stopwatch.StartNew(); held is not null && clock.Elapsed < HeldLock.Ttl + TimeSpan.FromSeconds(1.5); await Task.Delay(100))
        {
            bool isFree = (await Copy.ListAsync(HeldLock.Key)).Count == 0;
            Assert.False(isFree && held.WasRenewedAllAlong, "the new cluster has freed a lock that is held at the old one");
        }
    }

    private async Task RefuseWithAlarmAsync()
    {
        Note("the copy has an alarm");
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, MemberID = 1, Alarm = Chance(50) ? AlarmType.Corrupt : AlarmType.Nospace };
        await Copy.CallAsync("Maintenance/Alarm", alarm, AlarmResponse.Parser);
        CommandRun refused = await (Chance(50) ? pair.TakeOverAsync("--fence") : pair.TakeOverAsync("--fence", "--dry-run"));
        Assert.True(refused.ExitCode == 1, $"a copy with an alarm is said to be ready: {refused.Output}");
        alarm.Action = AlarmRequest.Types.AlarmAction.Deactivate;
        await Copy.CallAsync("Maintenance/Alarm", alarm, AlarmResponse.Parser);
    }

    /// <summary>Returns the number of acknowledged keys. A key is written until it is acknowledged, so only the last one can be more.</summary>
    private static async Task<int> WriteUntilAsync(string url, CancellationToken end)
    {
        using var client = new RootClient(url);
        int acknowledged = 0;
        while (!end.IsCancellationRequested)
        {
            acknowledged += (await client.TryPutAsync($"written/{acknowledged}", "1")).IsOk ? 1 : 0;
            await Task.Delay(5, CancellationToken.None);
        }

        return acknowledged;
    }

    private async Task AssertKeysAsync()
    {
        RangeResponse keys = await Copy.ListAsync("k/");
        Assert.Equal(
            _model.Select(static item => (item.Key, item.Value.Value, item.Value.Lease)),
            keys.Kvs.Select(static kv => (kv.Key.ToStringUtf8(), kv.Value.ToStringUtf8(), kv.Lease)));
    }

    private async Task AssertUsersAsync()
    {
        Assert.True(await Copy.IsClosedAsync() == _isAuthOn, $"authentication is {(_isAuthOn ? "on" : "off")} only at the source");
        await Copy.EnableAuthenticationAsync();
        Assert.NotNull(await Copy.SignInAsync("app", $"password-{_passwords}"));
        Assert.Null(await Copy.SignInAsync("app", $"password-{_passwords - 1}"));
    }

    private async Task AssertWritableAsync()
    {
        Answer<PutResponse> put = await Copy.TryPutAsync("own", "1");
        Assert.True(put.IsOk, $"the new cluster refuses a write after the takeover: {put}");
    }
}
