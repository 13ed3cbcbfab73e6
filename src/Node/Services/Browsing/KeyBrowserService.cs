using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;
using WebEtcd.StateMachine.Mvcc;

namespace WebEtcd.Node.Services.Browsing;

/// <summary>Folders, the changes of a key, differences between revisions and the use of space, from the key index of this member.</summary>
internal sealed class KeyBrowserService(StateReader reader, KeyReadBarrier reads, Authorizer authorizer, KeySearch search)
    : IndexReadService(reader, reads, authorizer), IKeyBrowserService
{
    private readonly KeyReadBarrier _reads = reads;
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

        await _reads.WaitAsync(context);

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
            previews.Key = key;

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

    /// <summary>The key that is read next. Its preview shares this array, which can have a megabyte.</summary>
    public byte[] Key { get; set; } = [];

    public void Visit(in KeyValueView keyValue) =>
        Found.Add(new KeyPreview(Key, keyValue.Value[..Math.Min(maxBytes, keyValue.Value.Length)].ToArray(), keyValue.Value.Length, keyValue.ModRevision));
}
