using System.Text;
using System.Text.Json;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>The promises that a write is recorded and passed on. All tests of a row and a size look at the same write.</summary>
internal static class RecordPromises
{
    public static async Task AuditLogNamesEveryKeyAsync(WriteLab lab, Way way, WriteSize size)
    {
        RecordedWrite write = await lab.WriteAsync(way, size);
        JsonElement[] lines = await ReadAuditAsync(lab, write);
        Assert.All(lines, line => Assert.Equal(write.Scene.User, TextOf(line, "user")));
        Assert.Equal(write.Keys, NamedKeys(lines).Order(StringComparer.Ordinal));

        // The manual's search for a deleted key looks only at this field.
        HashSet<string> deleted = [.. write.Keys.Except(write.Scene.ReadKeys().Keys)];
        Assert.Equal(deleted, [.. lines.SelectMany(line => ItemsOf(line, "deleted")).Select(key => key.GetString()!)]);
    }

    public static async Task AuditLogNames100KeysAndCountsTheRestAsync(WriteLab lab, Way way, WriteSize size)
    {
        RecordedWrite write = await lab.WriteAsync(way, size);
        JsonElement[] lines = await ReadAuditAsync(lab, write);
        Assert.All(lines, line => Assert.Equal(TextOf(line, "way") == "lease-expiry" ? null : write.Scene.User, TextOf(line, "user")));
        HashSet<string> named = [.. NamedKeys(lines)];
        Assert.Subset(write.Keys.ToHashSet(), named);
        Assert.InRange(named.Count, Math.Min(100, write.Keys.Length), write.Keys.Length);
        Assert.Equal(
            write.Keys.Length, named.Count + lines.Sum(line => NumberOf(line, "ops_left_out") + NumberOf(line, "deleted_left_out")));
    }

    public static async Task ChangesNameTheUserAsync(WriteLab lab, Way way, WriteSize size)
    {
        RecordedWrite write = await lab.WriteAsync(way, size);
        ChangeOrigin[] origins = await ReadOriginsAsync(write);
        Assert.All(origins, origin => Assert.Equal(write.Scene.User, origin.User));

        // The page Changes finds a run, and offers its undo, by this mark.
        RunMark? mark = Assert.Single(origins.Select(RunMark.Of).Distinct());
        Assert.Equal(way.Action != default, mark is not null);
    }

    public static async Task ChangesAndAuditLogHaveTheNoteAsync(WriteLab lab, Way way, WriteSize size)
    {
        RecordedWrite write = await lab.WriteAsync(way, size);
        Assert.Equal([write.Scene.Note], (await ReadOriginsAsync(write)).Select(origin => origin.Note).Distinct());
        Assert.Equal([write.Scene.Note], (await ReadAuditAsync(lab, write)).Select(line => TextOf(line, "note")).Distinct());
        Assert.Equal("", write.Scene.Member.Machine.Browser.OriginOf(write.LastRevision + 1)?.Note);
    }

    public static async Task ChangesNameTheExpiryAsync(WriteLab lab, Way way, WriteSize size) =>
        Assert.All(await ReadOriginsAsync(await lab.WriteAsync(way, size)), origin => Assert.Equal(ChangeSource.LeaseExpiry, origin.Way));

    public static Task DefaultWatcherGetsAllAsync(WriteLab lab, Way way, WriteSize size) =>
        CheckWatchersAsync(lab, way, size, isFragmented: false);

    public static Task WatcherOfFragmentsGetsAllAsync(WriteLab lab, Way way, WriteSize size) =>
        CheckWatchersAsync(lab, way, size, isFragmented: true);

    public static async Task BackupHasTheWriteAsync(WriteLab lab, Way way, WriteSize size)
    {
        RecordedWrite write = await lab.WriteAsync(way, size);
        EtcdStateMachine restored = (await lab.Restored).Runtime.State.Machine;
        AssertSameKeys(write, restored);
        for (long revision = write.FirstRevision; revision <= write.LastRevision; revision++)
        {
            Assert.Equal(write.Scene.Member.Machine.Browser.OriginOf(revision), restored.Browser.OriginOf(revision));
        }
    }

    public static async Task CopyHasTheWriteAsync(WriteLab lab, Way way, WriteSize size)
    {
        RecordedWrite write = await lab.WriteAsync(way, size);
        EtcdStateMachine copy = (await lab.Recorded).Copy;
        await Patience.UntilAsync(() => copy.Kv.CurrentRevision >= write.LastRevision);
        AssertSameKeys(write, copy);
    }

    public static async Task AnswerNamesItsRevisionsAsync(WriteLab lab, Way way, WriteSize size)
    {
        RecordedWrite write = await lab.WriteAsync(way, size);
        Assert.Equal((write.FirstRevision, write.LastRevision), write.Answer.Revisions);

        // Watchers must never see half of an ordinary write.
        Assert.True(size == WriteSize.Large || write.FirstRevision == write.LastRevision);
    }

    /// <summary>A watcher that was open gets each revision alone. One that comes back later gets them together.</summary>
    private static async Task CheckWatchersAsync(WriteLab lab, Way way, WriteSize size, bool isFragmented)
    {
        RecordedWrite write = await lab.WriteAsync(way, size);
        WatchResult live = write.LiveWatchers[isFragmented];
        Assert.True(live.Failure is null, $"An open watcher: {live.Failure}");
        Assert.Equal(write.Keys, live.Keys);
        WatchResult late = await await RecordedWrite.WatchAsync(write.Scene, write.FirstRevision, isFragmented);
        Assert.True(late.Failure is null, $"A watcher of the history: {late.Failure}");
        Assert.Equal(write.Keys, late.Keys);
    }

    /// <summary>Compares names, revisions and leases before and after the first step and at the end, and there the values too.</summary>
    private static void AssertSameKeys(RecordedWrite write, EtcdStateMachine other)
    {
        foreach (long revision in new[] { write.FirstRevision - 1, write.FirstRevision, write.LastRevision })
        {
            RangeRequest range = WriteScene.RangeOf(write.Scene.Folder, revision);
            range.KeysOnly = revision != write.LastRevision;
            Assert.True(
                write.Scene.Member.Machine.Range(range).Kvs.Equals(other.Range(range).Kvs), $"The keys differ at revision {revision}.");
        }
    }

    private static async Task<ChangeOrigin[]> ReadOriginsAsync(RecordedWrite write)
    {
        var query = new ChangesQuery(WriteScene.Bytes(write.Scene.Folder), 1000)
        {
            FromRevision = write.FirstRevision,
            ToRevision = write.LastRevision,
        };
        ChangeListPage page = await write.Scene.Node.Get<IChangeLogService>().ListAsync(query, write.Scene.Member.Alice);
        Assert.Equal(write.Keys, page.Changes.Select(change => Encoding.UTF8.GetString(change.Key.Span)).Order(StringComparer.Ordinal));
        return [.. page.Changes.Select(change => Assert.IsType<ChangeOrigin>(change.Origin))];
    }

    /// <summary>Returns the lines of the write's revisions.</summary>
    private static async Task<JsonElement[]> ReadAuditAsync(WriteLab lab, RecordedWrite write)
    {
        string file = (await lab.Recorded).AuditFile;
        string text = "";
        await Patience.UntilAsync(() =>
        {
            using var reader = new StreamReader(File.Open(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
            text = reader.ReadToEnd();
            return text.Contains(write.Scene.Folder + RecordedWrite.EndName, StringComparison.Ordinal) && text.EndsWith('\n');
        });
        return
        [
            .. text.Split('\n').Where(line => line.Contains(write.Scene.Folder, StringComparison.Ordinal))
                .Select(line => JsonElement.Parse(line))
                .Where(line => NumberOf(line, "revision") >= write.FirstRevision && NumberOf(line, "revision") <= write.LastRevision),
        ];
    }

    private static IEnumerable<string> NamedKeys(JsonElement[] lines) => lines
        .SelectMany(line => ItemsOf(line, "ops").Select(operation => TextOf(operation, "key"))
            .Concat(ItemsOf(line, "deleted").Select(key => key.GetString()))
            .Append(TextOf(line, "method") == "Put" ? TextOf(line, "key") : null))
        .OfType<string>()
        .Distinct();

    private static JsonElement[] ItemsOf(JsonElement line, string name) =>
        line.TryGetProperty(name, out JsonElement list) ? [.. list.EnumerateArray()] : [];

    private static string? TextOf(JsonElement line, string name) =>
        line.TryGetProperty(name, out JsonElement text) ? text.GetString() : null;

    private static long NumberOf(JsonElement line, string name) =>
        line.TryGetProperty(name, out JsonElement number) ? number.GetInt64() : 0;
}
