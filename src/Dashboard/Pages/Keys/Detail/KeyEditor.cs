using Google.Protobuf;
using WebEtcd.Dashboard.Controls;
using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Formatting;
using WebEtcd.Logic.Work;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Pages.Keys.Detail;

/// <summary>
/// Edits one key. Saving replaces exactly the revision that was read (compare-and-swap on <c>mod_revision</c>). If another user has changed the key meanwhile,
/// nothing is saved: there is a <see cref="KeyConflict"/>, and the draft stays.
/// </summary>
public sealed class KeyEditor(IKeyValueService keys, Ledger ledger, ILeaseService? leases = null)
{
    private DraftFormat? _keptFormat;

    /// <summary>The key as last read; null before the first read, and when it does not exist.</summary>
    public KeyValue? Current { get; private set; }

    public bool Loaded { get; private set; }

    /// <summary>The error of the last read; null when it succeeded.</summary>
    public EtcdError? ReadError { get; private set; }

    /// <summary>The error of the last write; null when it succeeded or met a conflict.</summary>
    public EtcdError? Error { get; private set; }

    /// <summary>Why the draft cannot be saved; null when it can.</summary>
    public string? DraftProblem { get; private set; }

    public bool Editing { get; private set; }

    /// <summary>The draft as it is now. Each change makes a new instance.</summary>
    public ValueDraft Value { get; private set; } = ValueDraft.Of(default);

    public bool DraftIsHex => Value.IsHex;

    public string Draft
    {
        get => Value.Text;
        set => Value = Value.WithText(value);
    }

    /// <summary>Increases whenever something other than typing replaces the draft, so that the script of the editor draws the text again.</summary>
    public int DraftSerial { get; private set; }

    /// <summary>The draft differs from the text that it started with.</summary>
    public bool IsChanged => Draft != (BaseText ?? "");

    public KeyConflict? Conflict { get; private set; }

    /// <summary>The text that the draft started with; null when <see cref="Current"/> is not the revision that the draft is based on.</summary>
    public string? BaseText => Current?.ModRevision == DraftRevision ? Value.BaseText : null;

    public LeaseDraft Lease { get; } = new(leases);

    /// <summary>The last change that this editor made; null before the first one, and if the version before it is unknown.</summary>
    public KeyUndo? LastChange { get; private set; }

    /// <summary>The revision that the draft is based on and that saving replaces; 0 for a new key.</summary>
    public long DraftRevision { get; private set; }

    /// <summary>The key has a newer revision, which is not shown because of the draft.</summary>
    public bool Outdated { get; private set; }

    /// <summary>The last read has not found the key.</summary>
    public bool IsGone { get; private set; }

    public async Task LoadAsync(byte[] key, CallContext call)
    {
        try
        {
            KeyValue? currentPair = await ReadAsync(key, call);
            (ReadError, IsGone) = (null, currentPair is null);
            bool isFirstRead = !Loaded;
            Loaded = true;
            if (Editing)
            {
                // A draft from another node may be restored before the key is read.
                Current = isFirstRead ? currentPair : Current;
                if (isFirstRead)
                {
                    Value = new ValueDraft(currentPair?.Value.Memory ?? default, Draft, DraftIsHex, key, _keptFormat);
                }

                Outdated = (currentPair?.ModRevision ?? 0) != DraftRevision;
                return;
            }

            Current = currentPair;
            Outdated = false;
        }
        catch (EtcdException e)
        {
            ReadError = e.Error;
            if (ReadError == EtcdErrors.PermissionDenied)
            {
                // The draft stays. A later read counts as the first one, and so finds its base again.
                (Current, Conflict, Loaded, Outdated) = (null, null, false, false);
            }
        }
    }

    public void BeginEdit()
    {
        Editing = true;
        _keptFormat = null;
        DraftRevision = Current?.ModRevision ?? 0;
        Lease.Reset();
        Value = ValueDraft.Of(Current?.Value.Memory ?? default, Current?.Key.Memory ?? default);
        DraftSerial++;
        DraftProblem = null;
    }

    /// <summary>Continues a draft that was started on another node. Saving it replaces the revision that it is based on, not a newer one.</summary>
    /// <param name="format">Null if the draft was kept without it.</param>
    public void ResumeEdit(string draft, long revision, bool isHex, DraftFormat? format = null)
    {
        Editing = true;
        _keptFormat = format;
        Value = new ValueDraft(Current?.Value.Memory ?? default, draft, isHex, Current?.Key.Memory ?? default, format);
        DraftSerial++;
        DraftRevision = revision;
        DraftProblem = null;
        Outdated = (Current?.ModRevision ?? 0) != revision;
    }

    /// <summary>Stops editing without deleting the draft. The caller keeps its text for <see cref="ResumeEdit"/>.</summary>
    public void LeaveEdit()
    {
        Editing = false;
        Outdated = false;
        Conflict = null;
        DraftProblem = null;
        Error = null;
    }

    public void CancelEdit()
    {
        LeaveEdit();
        Lease.Reset();
    }

    /// <summary>Saves the draft over the revision that it is based on, unless it is unchanged and has no note. False after a conflict or an error.</summary>
    public async Task<bool> SaveAsync(byte[] key, CallContext call)
    {
        if (Outdated || DraftRevision == 0 || BaseText is null || IsChanged || Lease.Change != LeaseChange.Keep || call is { Note.Length: > 0 })
        {
            return await SaveOverAsync(key, DraftRevision, call);
        }

        CancelEdit();
        await LoadAsync(key, call);
        return true;
    }

    /// <summary>Saves the draft over the other user's revision. Another change in between causes a new conflict.</summary>
    public Task<bool> OverwriteAsync(byte[] key, CallContext call) =>
        SaveOverAsync(key, Conflict is { } conflict ? conflict.Theirs?.ModRevision ?? 0 : DraftRevision, call);

    /// <summary>Discards the draft and keeps the other user's version.</summary>
    public void TakeTheirs()
    {
        Current = Conflict?.Theirs;
        CancelEdit();
    }

    /// <summary>Returns what saving the draft would break; null for nothing. In a conflict, the current value is that of the other user.</summary>
    /// <exception cref="EtcdException">The check has waited too long.</exception>
    public Task<FormatBreak?> FindBreakAsync(CallContext call) => InterpretAsync(
        static (draft, current, conflict) => (conflict?.Theirs ?? current) is { } replaced ? draft.BreakOf(replaced.Value.Memory) : null, call);

    /// <summary>Replaces the draft by the merged text, for the user to check and save. Only then is it based on the other user's revision.</summary>
    /// <exception cref="EtcdException">The merge has waited too long.</exception>
    public async Task MergeAsync(CallContext call)
    {
        if (await InterpretAsync(static (draft, _, conflict) => conflict?.Merge(draft), call) is { } merged && Conflict?.Theirs is { } theirs)
        {
            (Value, Current, DraftRevision) = (Value.MergedWith(theirs.Value.Memory, merged), theirs, theirs.ModRevision);
            (Conflict, Outdated) = (null, false);
            DraftSerial++;
        }
    }

    /// <summary>Creates the key. Returns false if it exists already or cannot be written.</summary>
    public async Task<bool> CreateAsync(byte[] key, CallContext call)
    {
        Current = null;
        return await SaveOverAsync(key, 0, call);
    }

    /// <summary>Writes an older value over the revision that was read, or creates the key if it is deleted. Returns false after a conflict or an error.</summary>
    /// <param name="lease">The lease for a key that is created; 0 for none. An existing key keeps its lease.</param>
    public async Task<bool> RestoreAsync(byte[] key, ByteString value, long lease, CallContext call)
    {
        long expected = Current?.ModRevision ?? 0;
        PutRequest put = new() { Key = ByteString.CopyFrom(key), Value = value, Lease = expected == 0 ? lease : 0, IgnoreLease = expected != 0 };
        if (!await SwapAsync(key, expected, new RequestOp { RequestPut = put }, call))
        {
            return false;
        }

        await LoadAsync(key, call);
        return true;
    }

    /// <summary>Deletes the key if it still has the revision that was read. Returns false after a conflict or an error.</summary>
    public async Task<bool> DeleteAsync(byte[] key, CallContext call)
    {
        RequestOp delete = new() { RequestDeleteRange = new DeleteRangeRequest { Key = ByteString.CopyFrom(key) } };
        return await SwapAsync(key, Current?.ModRevision ?? 0, delete, call);
    }

    /// <summary>Shows why the last write failed, unless a conflict says it.</summary>
    internal void ReportFailure(ActionResult result, string title, object? form)
    {
        if (DraftProblem is { } problem)
        {
            result.Fail(problem, null, form);
        }
        else if (Error is { } error)
        {
            result.FailWith(error, title, form);
        }
    }

    private async Task<bool> SaveOverAsync(byte[] key, long expectedRevision, CallContext call)
    {
        (DraftProblem, Error) = (Lease.Problem, null);
        if (DraftProblem is not null)
        {
            return false;
        }

        ValueDraft draft = Value;
        byte[]? value;
        try
        {
            value = draft.Format.IsMixed ? await ledger.InterpretAsync(draft.ToBytes, call) : draft.ToBytes();
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            return false;
        }

        if (value is null)
        {
            DraftProblem = "Hex needs pairs of the digits 0 to 9 and a to f.";
            return false;
        }

        PutRequest put = new()
        {
            Key = ByteString.CopyFrom(key),
            Value = UnsafeByteOperations.UnsafeWrap(value),
            // An existing key keeps its lease. For a new key, etcd rejects this option.
            IgnoreLease = expectedRevision != 0,
        };
        if (!await PutAsync(key, expectedRevision, put, call))
        {
            return false;
        }

        CancelEdit();
        await LoadAsync(key, call);
        return true;
    }

    private async Task<bool> PutAsync(byte[] key, long expectedRevision, PutRequest put, CallContext call)
    {
        long newLease = 0;
        try
        {
            newLease = await Lease.ApplyAsync(put, call);
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            return false;
        }

        if (await SwapAsync(key, expectedRevision, new RequestOp { RequestPut = put }, call))
        {
            return true;
        }

        // Revoke the new lease only after a conflict. After an error the key may have been saved anyway, and revoking would delete it.
        if (Error is null)
        {
            await Lease.RevokeUnusedAsync(newLease, call);
        }

        Conflict = Conflict is { } conflict ? conflict with { Base = await FindBaseAsync(key, call) } : null;
        if (Conflict?.Base is { } own && own != Current)
        {
            // A kept draft has its text, but not the end of each line.
            Value = Value.MergedWith(own.Value.Memory, Draft);
        }

        return false;
    }

    // The version that the draft is based on: the current version, or a version from the history. Null when that version is compacted.
    private async Task<KeyValue?> FindBaseAsync(byte[] key, CallContext call)
    {
        if (DraftRevision == 0 || Current?.ModRevision == DraftRevision)
        {
            return DraftRevision == 0 ? null : Current;
        }

        try
        {
            RangeRequest range = new() { Key = ByteString.CopyFrom(key), Revision = DraftRevision };
            return (await keys.RangeAsync(range, call)).Kvs.FirstOrDefault();
        }
        catch (EtcdException)
        {
            return null;
        }
    }

    private async Task<bool> SwapAsync(byte[] key, long expectedRevision, RequestOp change, CallContext call)
    {
        var name = ByteString.CopyFrom(key);
        TxnRequest txn = new()
        {
            Compare =
            {
                new Compare
                {
                    Key = name,
                    Result = Compare.Types.CompareResult.Equal,
                    Target = Compare.Types.CompareTarget.Mod,
                    ModRevision = expectedRevision,
                },
            },
            Success = { change },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = name } } },
        };
        try
        {
            TxnResponse answer = await keys.TxnAsync(txn, call);
            Error = null;
            bool isDeletion = change.RequestPut is null;
            LastChange = answer.Succeeded ? ChangeOf(key, expectedRevision, answer.Header.Revision, isDeletion) : LastChange;
            Conflict = answer.Succeeded ? null : new KeyConflict(answer.Responses[0].ResponseRange.Kvs.FirstOrDefault());
            return answer.Succeeded;
        }
        catch (EtcdException e)
        {
            Error = e.Error;
            return false;
        }
    }

    private KeyUndo? ChangeOf(byte[] key, long replacedRevision, long revision, bool isDeletion)
    {
        KeyValue? before = new[] { Conflict?.Theirs, Current }.FirstOrDefault(version => version?.ModRevision == replacedRevision);
        return before is null && replacedRevision > 0 ? null : new KeyUndo(key, before, revision) { IsDeletion = isDeletion };
    }

    private async Task<KeyValue?> ReadAsync(byte[] key, CallContext call)
    {
        RangeResponse answer = await keys.RangeAsync(new RangeRequest { Key = ByteString.CopyFrom(key) }, call);
        return answer.Kvs.FirstOrDefault();
    }

    /// <summary>The user may type while the work waits, so it is repeated until its result is about the present state.</summary>
    private async Task<T> InterpretAsync<T>(Func<ValueDraft, KeyValue?, KeyConflict?, T> work, CallContext call)
    {
        while (true)
        {
            (ValueDraft draft, KeyValue? current, KeyConflict? conflict) = (Value, Current, Conflict);
            T result = await ledger.InterpretAsync(() => work(draft, current, conflict), call);
            if (draft == Value && conflict == Conflict)
            {
                return result;
            }
        }
    }
}

/// <summary>Another user has changed the key since it was read.</summary>
/// <param name="Theirs">The key as it is now; null when it was deleted.</param>
/// <param name="Base">The version that both changes are based on; null when the key did not exist, or when that version is compacted.</param>
public sealed record KeyConflict(KeyValue? Theirs, KeyValue? Base = null)
{
    /// <summary>Returns the draft with the other user's changes; null if both changed the same lines, or if <see cref="Base"/> is unknown.</summary>
    internal string? Merge(ValueDraft draft) => Base is not null && Theirs is not null && !draft.IsHex && KeyText.IsText(Theirs.Value.Span)
        ? LineMerge.Of(draft.Show(Base.Value.Memory), draft.Text, draft.Show(Theirs.Value.Memory))
        : null;
}
