using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Browsing;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services;

/// <summary>Folders, the changes of a key, differences between revisions and the use of space, from the key index of this member.</summary>
internal sealed class KeyBrowserService(StateReader reader, ReadIndexCoordinator reads, Authorizer authorizer, KeySearch search)
    : IndexReadService(reader, reads, authorizer), IKeyBrowserService
{
    private readonly ReadIndexCoordinator _reads = reads;
    private readonly Authorizer _authorizer = authorizer;

    public ValueTask<FolderPage> ListFolderAsync(FolderQuery query, CallContext context) => ReadPartsAsync(
        query, context, query.Prefix, isSingleKey: false, static (browser, arguments) => browser.ListFolder(arguments.Query, arguments.Readable));

    public ValueTask<KeyRevisionsPage> ListRevisionsAsync(KeyRevisionsQuery query, CallContext context) => ReadAsync(
        query,
        context,
        static (query, state, identity) => CheckKey(state, identity, query.Key),
        static (browser, query) => browser.ListRevisions(query));

    public ValueTask<RevisionDiffPage> CompareAsync(RevisionDiffQuery query, CallContext context) => ReadAsync(
        query,
        context,
        static (query, state, identity) => CheckPrefix(state, identity, query.Prefix),
        static (browser, query) => browser.CompareRevisions(query));

    public ValueTask<SpacePage> MeasureSpaceAsync(SpaceQuery query, CallContext context) => ReadAsync(
        query,
        context,
        static (query, state, identity) => CheckPrefix(state, identity, query.Prefix),
        static (browser, query) => browser.MeasureSpace(query));

    public async ValueTask<IReadOnlyList<KeyPreview>> PreviewAsync(PreviewQuery query, CallContext context)
    {
        if (query.Keys.Count > PreviewQuery.MaxKeys || query.MaxBytes is < 0 or > PreviewQuery.MaxValueBytes)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"a preview reads at most {PreviewQuery.MaxKeys} keys, and {PreviewQuery.MaxValueBytes} bytes of each value");
        }

        await _reads.WaitForKeysAsync(context);

        // On the thread pool, because the caller may be the circuit of a page, which must stay responsive while values are read from the disk.
        return await Task.Run(() => _authorizer.ReadAsync(context, (Service: this, query), static (read, state, identity) => CheckKeys(state, identity, read.query), static (read, _) => read.Service.Preview(read.query)).AsTask(), context.Cancellation);
    }

    private static EtcdError? CheckKeys(AuthState state, AuthIdentity identity, PreviewQuery query) =>
        query.Keys.Select(key => CheckKey(state, identity, key)).FirstOrDefault(error => error is not null);

    private List<KeyPreview> Preview(PreviewQuery query)
    {
        PreviewReader previews = new(query.MaxBytes);
        foreach (byte[] key in query.Keys)
        {
            // A range of this key alone. Unlike a request for a single key, it passes the value without a copy.
            using RangeAnswer answer = Reader.OpenRange(new RangeRequest { Key = UnsafeByteOperations.UnsafeWrap(key), RangeEnd = ByteString.CopyFrom([.. key, 0]), Revision = query.Revision });
            if (Reader.ReadOrStopNode(static answer => answer.MoveNext(), answer))
            {
                Reader.ReadOrStopNode(static read => { read.answer.Read(read.previews); return true; }, (answer, previews));
            }
        }

        return Reader.Browse(previews.Found, static (browser, found) => found.ConvertAll(preview => preview with { Origin = browser.OriginOf(preview.ModRevision) }));
    }

    public IAsyncEnumerable<FindProgress> FindAsync(FindQuery query, CallContext context) => search.RunAsync(query, context);
}

/// <summary>Collects the beginnings of values.</summary>
internal sealed class PreviewReader(int maxBytes) : IKeyValueVisitor
{
    public List<KeyPreview> Found { get; } = [];

    public void Visit(in KeyValueView keyValue) =>
        Found.Add(new KeyPreview(keyValue.Key.ToArray(), keyValue.Value[..Math.Min(maxBytes, keyValue.Value.Length)].ToArray(), keyValue.Value.Length, keyValue.ModRevision));
}

/// <summary>Reads the key index of this member for the dashboard: linearizable, and with the permissions of a range.</summary>
internal abstract class IndexReadService(StateReader reader, ReadIndexCoordinator reads, Authorizer authorizer)
{
    private const int MaxAttempts = 10;

    /// <summary>Reads the state machine without checking permissions.</summary>
    protected StateReader Reader { get; } = reader;

    protected async ValueTask<TPage> ReadAsync<TQuery, TPage>(
        TQuery query, CallContext context, Func<TQuery, AuthState, AuthIdentity, EtcdError?> check, Func<KeyBrowser, TQuery, TPage> read)
    {
        await reads.WaitForKeysAsync(context);
        return authorizer.IsOn
            ? await authorizer.ReadAsync(context, (Reader, query, check, read), static (arguments, state, identity) => arguments.check(arguments.query, state, identity), static (arguments, _) => arguments.Reader.Browse(arguments.query, arguments.read))
            : Reader.Browse(query, read);
    }

    /// <summary>Reads the keys below a prefix that the caller may read. Repeats the read if users or roles changed meanwhile.</summary>
    /// <exception cref="EtcdException">The caller may read none of the keys.</exception>
    protected async ValueTask<TPage> ReadPartsAsync<TQuery, TPage>(
        TQuery query, CallContext context, ReadOnlyMemory<byte> prefix, bool isSingleKey, Func<KeyBrowser, (TQuery Query, IReadOnlyList<(ByteString Key, ByteString RangeEnd)>? Readable), TPage> read)
    {
        await reads.WaitForKeysAsync(context);
        if (!authorizer.IsOn)
        {
            return Reader.Browse((query, default(IReadOnlyList<(ByteString, ByteString)>)), read);
        }

        ByteString start = prefix.IsEmpty ? ByteString.CopyFrom(0) : ByteString.CopyFrom(prefix.Span);
        var end = ByteString.CopyFrom(isSingleKey ? [.. prefix.Span, 0] : KeyRange.EndOfPrefix(prefix.Span));
        for (int attempt = 0; attempt < MaxAttempts; attempt++)
        {
            (AuthState state, IReadOnlyList<(ByteString Key, ByteString RangeEnd)> parts) = await authorizer.FindReadableAsync(context, start, end);
            if (parts.Count == 0)
            {
                throw new EtcdException(EtcdErrors.PermissionDenied);
            }

            bool isWhole = parts.Count == 1 && parts[0] == (start, end);
            TPage page = Reader.Browse((query, isWhole ? null : parts), read);
            if (authorizer.IsCurrent(state))
            {
                return page;
            }
        }

        throw new EtcdException(EtcdErrors.AuthOldRevision);
    }

    // A listing reveals every key below its prefix, so the user must be allowed to read all of them.
    protected static EtcdError? CheckPrefix(AuthState state, AuthIdentity identity, ReadOnlyMemory<byte> prefix) => state.CheckRead(
        identity, prefix.IsEmpty ? ByteString.CopyFrom(0) : ByteString.CopyFrom(prefix.Span), ByteString.CopyFrom(KeyRange.EndOfPrefix(prefix.Span)));

    protected static EtcdError? CheckKey(AuthState state, AuthIdentity identity, ReadOnlyMemory<byte> key) => state.CheckRead(identity, ByteString.CopyFrom(key.Span), ByteString.Empty);
}

/// <summary>Changes with their time and author, from the key index and the recorded origins of this member.</summary>
internal sealed class ChangeLogService(StateReader reader, ReadIndexCoordinator reads, Authorizer authorizer) : IndexReadService(reader, reads, authorizer), IChangeLogService
{
    public async ValueTask<ChangeListPage> ListAsync(ChangesQuery query, CallContext context)
    {
        while (true)
        {
            ChangeListPage page = await ReadPartsAsync(
                query, context, query.Prefix, query.IsSingleKey, static (browser, arguments) => browser.ListChanges(arguments.Query, arguments.Readable));
            if (page.Changes.Count > 0 || page.Next is null)
            {
                return page;
            }

            // Many changes were read, but none matched. Continue with a new call, so that other requests can read in between.
            context.Cancellation.ThrowIfCancellationRequested();
            query = query with { Before = page.Next };
        }
    }

    public ChangeOrigin? OriginOf(long revision) => Reader.Browse(revision, static (browser, revision) => browser.OriginOf(revision));

    public ValueTask<RevisionAtTime> RevisionAtAsync(DateTimeOffset time, CallContext context) =>
        ReadAsync(time, context, static (_, state, identity) => state.CheckUser(identity), static (browser, time) => browser.RevisionAt(time.ToUnixTimeMilliseconds()));
}

/// <summary>Queues of locks and elections, from the leases and the key index of this member.</summary>
internal sealed class QueueBrowserService(StateReader reader, ReadIndexCoordinator reads, Authorizer authorizer) : IQueueBrowserService
{
    public async ValueTask<QueuePage> ListAsync(QueueQuery query, CallContext context)
    {
        await reads.WaitForKeysAsync(context);
        return await authorizer.ReadAsync(
            context,
            (reader, query),
            static (_, state, identity) => state.CheckUser(identity),
            static (read, identity) => read.reader.Browse((read.query, identity), static (browser, arguments) => browser.ListQueues(arguments.query, arguments.identity)));
    }
}
