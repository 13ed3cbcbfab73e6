using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Logic.Files;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Logic.Runs;

/// <summary>Which keys the user can write on this dashboard.</summary>
/// <param name="IsMasked">Whether the dashboard hides the value of a key. Such values are not written either.</param>
internal sealed record KeyRules(WriteRights Rights, Func<byte[], bool> IsMasked)
{
    /// <summary>The keys that one plan may have on any node.</summary>
    public const int LeastMostKeys = 10_000;

    /// <summary>The most keys of one plan, which depends on the memory.</summary>
    /// <remarks>A plan with more keys than a small grant allows is repeated with the largest one.</remarks>
    public int MostKeys { get => Grant.Current is { CanGrow: true } ? Math.Min(field, LeastMostKeys) : field; init; } = LeastMostKeys;

    /// <inheritdoc cref="RunLimits.WrittenBytes"/>
    public long MostWrittenBytes { get; init; } = long.MaxValue;

    public bool MayDelete(byte[] key) => Rights.Allows(key);

    public bool MayPut(byte[] key) => Rights.Allows(key) && !IsMasked(key);
}

/// <summary>Plans deletes, copies, promotions and imports. Reads with the rights of the user, and writes nothing.</summary>
internal sealed class BulkPlanner(IKeyValueService keys, KeyRules rules)
{
    public async Task<BulkPlan> DeleteAsync(KeyScope scope, CallContext call)
    {
        KeyReader reader = new(keys) { MostKeys = rules.MostKeys };
        List<PlannedKey> plannedKeys = await reader.ReadAsync(scope, keysOnly: true, PlanDeletion, call);
        return new BulkPlan(RunKind.Delete, reader.Revision, plannedKeys) { Action = new RunAction { Delete = RunIntents.Of(scope) } };
    }

    /// <param name="target">Replaces the folder of the scope in the names of the copies.</param>
    /// <exception cref="EtcdException">A copy would overwrite a source, or the keys cannot be read.</exception>
    public async Task<BulkPlan> CopyAsync(KeyScope scope, byte[] target, CopyOptions options, CallContext call)
    {
        KeyReader reader = new(keys) { MostKeys = rules.MostKeys };
        List<Source> sources = await reader.ReadAsync(scope, keysOnly: false, Source.Of, call);
        byte[][] names = TargetFolder.Join(target, [.. sources.Select(source => source.Key[scope.Folder.Length..])], areFullKeys: scope.Folder.Length == 0);
        HashSet<string> sourceNames = [.. sources.Select(source => KeyText.Format(source.Key))];
        if (names.Any(name => sourceNames.Contains(KeyText.Format(name))))
        {
            throw new EtcdException(StatusCode.InvalidArgument, "Some copies would overwrite keys that are being copied. Choose another target folder.");
        }

        List<ExistingKey?> existing = await reader.ReadAsync(names, ExistingKey.Of, call);
        RunKind kind = !options.Removes ? RunKind.Copy : scope.IsWholeFolder ? RunKind.Rename : RunKind.Move;
        PlannedKey[] copies = [.. sources.Select((source, i) => PlanCopy(source, names[i], existing[i], options))];
        CopyOfKeys action = new()
        {
            Scope = RunIntents.Of(scope),
            Target = ByteString.CopyFrom(target),
            Removes = options.Removes,
            Overwrites = options.Overwrites,
            KeepsLeases = options.KeepsLeases,
        };
        return new BulkPlan(kind, reader.Revision, copies, options.Removes, options.KeepsLeases) { Action = new RunAction { Copy = action } };
    }

    /// <summary>Plans to make a folder equal to the scope, as a choice among their differences.</summary>
    /// <exception cref="EtcdException">One folder contains the other, or the keys cannot be read.</exception>
    public async Task<BulkPlan> PromoteAsync(KeyScope scope, byte[] target, CallContext call)
    {
        KeyScope targetScope = new(target, [], 0, [.. scope.Parts.Select(part => ((byte[])[.. target, .. part.Name[scope.Folder.Length..]], part.IsPrefix))]);
        if (target.AsSpan().StartsWith(scope.Folder) || scope.Folder.AsSpan().StartsWith(target))
        {
            throw new EtcdException(StatusCode.InvalidArgument, "One folder contains the other. Choose two separate folders.");
        }

        BulkPlan copies = await CopyAsync(scope, target, new CopyOptions(Removes: false, Overwrites: true, KeepsLeases: false), call);
        RunAction action = new() { Copy = new CopyOfKeys(copies.Action!.Copy) { Promotes = true } };
        BulkPlan plan = copies with { Kind = RunKind.Promote, IsChoice = true, Action = action };

        // A filter hides keys of the source, whose copies would look as if only the target had them.
        return scope.Contains.Length > 0 ? plan : await AddOtherKeysAsync(plan, targetScope, call);
    }

    /// <summary>Plans to make a folder equal to a file, as a choice among their differences.</summary>
    public async Task<BulkPlan> CompareAsync(KeyFile file, FolderChange target, CallContext call)
    {
        // Only the ticked keys are written, and their sizes are checked when the run starts.
        BulkPlanner unlimited = new(keys, rules with { MostWrittenBytes = long.MaxValue });
        BulkPlan plan = await unlimited.ImportAsync(file, target, overwrites: true, call) with { IsChoice = true };

        // All other keys of the store are no differences from a file.
        return target.To.Length > 0 ? await AddOtherKeysAsync(plan, KeyScope.Of(target.To), call) : plan;
    }

    /// <summary>Adds the deletions of the keys of a scope that the plan does not have.</summary>
    /// <exception cref="EtcdException">The scope cannot be read, or has too many other keys.</exception>
    private async Task<BulkPlan> AddOtherKeysAsync(BulkPlan plan, KeyScope scope, CallContext call)
    {
        HashSet<ByteString> planned = [.. plan.Keys.Select(key => UnsafeByteOperations.UnsafeWrap(key.Key))];
        KeyReader reader = new(keys, plan.Revision) { MostKeys = rules.MostKeys, ReadsLeases = true, IsWanted = kv => !planned.Contains(kv.Key) };
        List<PlannedKey> others = await reader.ReadAsync(scope, keysOnly: true, kv => PlanDeletion(kv) with { CurrentLease = kv.Lease }, call);
        PlannedKey[] all = [.. plan.Keys, .. others];
        Array.Sort(all, static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key));
        return plan.With(all) with { Revision = reader.Revision };
    }

    /// <summary>Plans to make a folder equal to a file.</summary>
    /// <exception cref="EtcdException">The folder cannot be read as a whole, or the file does not seem to be meant for it.</exception>
    /// <exception cref="InvalidDataException">The file has no keys.</exception>
    public async Task<BulkPlan> PruneAsync(KeyFile file, FolderChange target, bool replacesAll, CallContext call)
    {
        if (file.Count == 0)
        {
            throw new InvalidDataException("This file has no keys, so prune would empty the folder. To do that, send a DELETE with 'prefix'.");
        }

        BulkPlan import = await ImportAsync(file, target, overwrites: true, call);
        import.AsPermitted().CheckSizes(rules.MostWrittenBytes);
        BulkPlan plan = await AddOtherKeysAsync(import, KeyScope.Of(target.To), call);
        if (!replacesAll && import.Keys.All(key => key.ModRevision == 0)
            && plan.Keys.FirstOrDefault(key => key is { ModRevision: > 0, CurrentLease: 0 }) is { } deleted)
        {
            FolderChange best = target.BestFor(file, plan.Keys.Where(key => key.ModRevision > 0).Select(key => key.Key));
            string from = ReferenceEquals(best, target) ? "from=FOLDER" : $"from={KeyText.Format(best.From)}";
            string created = KeyText.Format(import.Keys[0].Key);
            throw new EtcdException(
                StatusCode.FailedPrecondition,
                $"None of the keys that the file gives exists, so its names probably do not line up with {KeyText.Format(target.To)}: "
                + $"it would create {created} and delete {KeyText.Format(deleted.Key)}. Nothing was written. "
                + $"To say which leading folder of the file's names stands for {KeyText.Format(target.To)}, add '{from}'. "
                + "If all keys are really to be replaced, add 'replaceAll'.");
        }

        // An import of the same file without prune must not count as the end of an unfinished prune.
        RunAction action = new(import.Action);
        action.File.Hash = ByteString.CopyFrom(SHA256.HashData(action.File.Hash.Span));
        return plan with { Action = action };
    }

    public async Task<BulkPlan> ImportAsync(KeyFile file, FolderChange target, bool overwrites, CallContext call)
    {
        KeyReader reader = new(keys);
        IReadOnlyList<NamedValue> values = file.Values;
        if ((long)target.To.Length * values.Count > file.MostBytes)
        {
            throw new EtcdException(StatusCode.InvalidArgument, "The name of this folder is too long for so many keys. Import the file in parts.");
        }

        byte[][] names = [.. values.Select(value => target.KeyOf(value.Name))];
        List<ExistingKey?> existing = await reader.ReadAsync(names, ExistingKey.Of, call);
        BulkPlan plan = new(RunKind.Import, reader.Revision, [.. values.Select((value, i) => PlanImport(names[i], value.Value, existing[i], overwrites))]);
        plan.CheckSizes(rules.MostWrittenBytes);
        return plan with { Action = RunIntents.OfImport(plan.Keys, target.To) };
    }

    private PlannedKey PlanDeletion(KeyValue kv)
    {
        byte[] name = kv.Key.ToByteArray();
        return new PlannedKey(name, PlannedChange.Deleted, kv.ModRevision, 0).ForbiddenUnless(rules.MayDelete(name));
    }

    private PlannedKey PlanImport(byte[] name, byte[] value, ExistingKey? existing, bool overwrites)
    {
        PlannedKey key = new(name, ChangeOf(existing, SHA256.HashData(value), overwrites), existing?.ModRevision ?? 0, value.Length)
        {
            Value = UnsafeByteOperations.UnsafeWrap(value),
            CurrentLease = existing?.Lease ?? 0,
        };

        // An equal value needs no permission to write, so a reader can check a folder for drift. A masked value cannot be compared.
        return key.ForbiddenUnless(key.Change == PlannedChange.Unchanged ? !rules.IsMasked(name) : rules.MayPut(name));
    }

    private PlannedKey PlanCopy(Source source, byte[] name, ExistingKey? existing, CopyOptions options)
    {
        PlannedChange change = ChangeOf(existing, source.Digest, options.Overwrites);

        // A move deletes its source, so a target with the same value but another lease is not the same key.
        if (change == PlannedChange.Unchanged && options.Removes && existing?.Lease != (options.KeepsLeases ? source.Lease : 0))
        {
            change = options.Overwrites ? PlannedChange.Changed : PlannedChange.Kept;
        }

        PlannedKey key = new(name, change, existing?.ModRevision ?? 0, source.ValueBytes)
        {
            Source = source.Key,
            SourceRevision = source.ModRevision,
            SourceLease = source.Lease,
            CurrentLease = existing?.Lease ?? 0,
        };
        return key.ForbiddenUnless(rules.MayPut(name) && !rules.IsMasked(source.Key) && (!options.Removes || rules.MayDelete(source.Key)));
    }

    private static PlannedChange ChangeOf(ExistingKey? existing, byte[] digest, bool overwrites) =>
        existing is null ? PlannedChange.New
        : existing.Digest.AsSpan().SequenceEqual(digest) ? PlannedChange.Unchanged
        : overwrites ? PlannedChange.Changed
        : PlannedChange.Kept;

    private static byte[] DigestOf(ByteString value) => SHA256.HashData(value.Span);

    private sealed record Source(byte[] Key, long ModRevision, int ValueBytes, byte[] Digest, long Lease)
    {
        public static Source Of(KeyValue kv) => new(kv.Key.ToByteArray(), kv.ModRevision, kv.Value.Length, DigestOf(kv.Value), kv.Lease);
    }

    private sealed record ExistingKey(long ModRevision, byte[] Digest, long Lease)
    {
        public static ExistingKey Of(KeyValue kv) => new(kv.ModRevision, DigestOf(kv.Value), kv.Lease);
    }
}
