using System.Text.Json;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Logic.Runs;
using WebEtcd.Node.Leases;
using WebEtcd.Node.Tests.Consensus;
using WebEtcd.Node.Tests.Runs;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>Prepares each way of writing. A way that the REST API offers goes through it.</summary>
internal static class Ways
{
    private const long ShortTtl = 10_000;
    private const long LongTtl = 1_000_000;

    public static async Task<Write> PutAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Target, scene.Shape.Old);
        return scene.Rest(HttpMethod.Put, $"keys/{scene.LastKey}", WriteScene.Bytes(scene.Shape.NewValue));
    }

    public static async Task<Write> TxnAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Target, scene.Shape.Old);
        var txn = new { then = scene.Shape.New.Select(key => new { op = "put", key = scene.Target + key.Name, value = key.Value }) };
        return scene.Rest(HttpMethod.Post, "txn", JsonSerializer.SerializeToUtf8Bytes(txn));
    }

    public static async Task<Write> DeleteRangeAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Target, scene.Shape.Old);
        return scene.Rest(HttpMethod.Delete, $"keys/{scene.Target}?prefix");
    }

    public static async Task<Write> RevokeLeaseAsync(WriteScene scene) =>
        scene.Rest(HttpMethod.Delete, $"leases/{await PutLeasedAsync(scene, LongTtl):x}");

    public static async Task<Write> ExpireLeaseAsync(WriteScene scene)
    {
        await PutLeasedAsync(scene, ShortTtl);
        return async () =>
        {
            ManualTime later = new();
            using ExpiredLeaseRevoker revoker = ActivatorUtilities.CreateInstance<ExpiredLeaseRevoker>(
                scene.Node.Get<IServiceProvider>(), new MonotonicClock(later));
            later.Advance(TimeSpan.FromSeconds(10 * ShortTtl));
            await revoker.RevokeExpiredAsync(CancellationToken.None);
            return new WriteAnswer(null);
        };
    }

    public static async Task<Write> DeleteFolderAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Target, scene.Shape.Old);
        return scene.Run(new RunAction { Delete = ScopeOf(scene.Target) });
    }

    public static async Task<Write> ImportAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Target, scene.Shape.Old);
        return scene.Rest(HttpMethod.Post, ImportPath(scene), FileOf(scene.Shape.New));
    }

    public static async Task<Write> ReplaceAsync(WriteScene scene, bool wholeWord)
    {
        await scene.PutAsync(scene.Target, scene.Shape.Old);
        var replacement = new { find = "x+", with = scene.Shape.NewValue, regex = true, wholeWord };
        return scene.Rest(HttpMethod.Post, $"replace/{scene.Target}", JsonSerializer.SerializeToUtf8Bytes(replacement));
    }

    public static async Task<Write> RenameAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Source, scene.Shape.Moved);
        return scene.Run(Copy(scene, new CopyOfKeys { Removes = true }));
    }

    public static async Task<Write> PromoteAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Source, scene.Shape.New);
        await scene.PutAsync(scene.Target, scene.Shape.Old);
        return scene.Run(Copy(scene, new CopyOfKeys { Promotes = true }));
    }

    public static async Task<Write> RestoreAsync(WriteScene scene)
    {
        long revision = await scene.PutAsync(scene.Target, scene.Shape.New);
        await scene.PutAsync(scene.Target, scene.Shape.Old);
        return scene.Run(new RunAction { Restore = RunIntents.At(WriteScene.Bytes(scene.Target), revision) });
    }

    public static async Task<Write> RestoreBackupAsync(WriteScene scene)
    {
        // A backup of the member under test would contain the keys of all other scenes.
        AuthNode other = await scene.Lab.OtherCluster;
        await WriteScene.PutAsync(other, CallContext.None, scene.Target, scene.Shape.New);
        using MemoryStream backup = new();
        await foreach (SnapshotResponse part in other.Get<IMaintenanceService>().SnapshotAsync(new SnapshotRequest(), CallContext.None))
        {
            backup.Write(part.Blob.Span);
        }

        await scene.PutAsync(scene.Target, scene.Shape.Old);
        return scene.Rest(HttpMethod.Post, $"restore/{scene.Target}", backup.ToArray());
    }

    public static async Task<Write> FinishAsync(WriteScene scene)
    {
        // These two keys fill the steps before the run is cut short.
        await scene.PutAsync(scene.Source, [("a1", new string('x', 800_000)), ("a2", new string('x', 800_000)), .. scene.Shape.Moved]);
        RunBench page = new(scene.Node, scene.Caller.WithNote(scene.Note));
        BulkRunner cut = await page.RunAsync(await page.PlanAsync(Copy(scene, new CopyOfKeys { Removes = true })), steps: 2);
        Assert.Equal(2, cut.Progress.Done);
        CallContext finisher = scene.Caller.WithNote("the run keeps its first note");
        return async () => (await scene.Member.SendAsync(HttpMethod.Post, $"runs/{cut.Mark}/finish", null, finisher)).Answer;
    }

    public static async Task<Write> UndoRunAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Target, scene.Shape.New);
        (WriteAnswer answer, string? run) =
            await scene.Member.SendAsync(HttpMethod.Post, ImportPath(scene), FileOf(scene.Shape.Old), scene.Caller.WithNote("an undo has its own"));
        answer.AssertRefusal(null);
        return scene.Rest(HttpMethod.Post, $"runs/{run}/undo");
    }

    public static async Task<Write> UndoChangeAsync(WriteScene scene)
    {
        await scene.PutAsync(scene.Target, scene.Shape.Moved);
        RangeRequest range = WriteScene.RangeOf(scene.Target);
        DeleteRangeResponse deletion =
            await scene.Node.Keys.DeleteRangeAsync(new() { Key = range.Key, RangeEnd = range.RangeEnd }, scene.Caller);
        return scene.Run(new RunAction { UndoChange = RunIntents.At(range.Key.Span, deletion.Header.Revision) });
    }

    private static async Task<long> PutLeasedAsync(WriteScene scene, long ttl)
    {
        long lease = (await scene.Node.Leases.GrantAsync(new LeaseGrantRequest { TTL = ttl }, scene.Caller)).ID;
        await scene.PutAsync(scene.Target, scene.Shape.Old, lease);
        return lease;
    }

    private static RunAction Copy(WriteScene scene, CopyOfKeys options) =>
        new() { Copy = new CopyOfKeys(options) { Scope = ScopeOf(scene.Source), Target = ByteString.CopyFromUtf8(scene.Target) } };

    private static RunScope ScopeOf(string folder) => RunIntents.Of(RunBench.Folder(folder));

    private static string ImportPath(WriteScene scene) => $"import/{scene.Target}?overwrite&format=json";

    private static byte[] FileOf(IEnumerable<(string Name, string Value)> keys) => JsonSerializer.SerializeToUtf8Bytes(keys.ToDictionary());
}
