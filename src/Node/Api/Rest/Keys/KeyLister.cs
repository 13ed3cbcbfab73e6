using System.Buffers.Binary;
using System.Buffers.Text;
using System.Text;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Memory;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>Lists the keys below a prefix in pages, all at the same revision.</summary>
internal sealed class KeyLister(
    IKeyValueService keys, IKeyBrowserService browser, RevisionParameter revisions, NameHints hints, ChangeWaiter waiter)
{
    private readonly FlatPages _flatPages = new(keys);
    private readonly FolderPages _folderPages = new(browser, keys);

    public async Task HandleAsync(RestCall call)
    {
        call.AllowParameters(
            "prefix", "delimiter", "limit", "cursor", "revision", "keysOnly", "wait", "after", SerializableParameter.Name, JsonValueArray.Parameter);
        bool isArray = JsonValueArray.IsAsked(call.Query);
        var wait = ReadWait.Of(call.Query);
        ListQuery query = await ListQuery.OfAsync(call, revisions);
        query = isArray ? query with { Limit = JsonValueArray.MaxKeys } : query;
        if (wait is not null)
        {
            await waiter.WaitAsync(call, wait);
        }

        KeyPage page = await HttpBuffers.AdmitResponseAsync(
            call.Http,
            () => query.Delimiter is null ? _flatPages.ReadAsync(query, call.Context) : _folderPages.ReadAsync(query, call.Context),
            static read => read.Keys.Sum(static kv => (long)kv.CalculateSize()) + read.Folders.Sum(static folder => (long)folder.Name.Length),
            call.Context.Cancellation);
        ValueReader.SetRevisions(call.Http.Response.Headers, page.Revision);
        if (isArray)
        {
            await JsonValueArray.SendAsync(call.Http, page);
            return;
        }

        bool isEmpty = page is { Keys: [], Folders: [] } && query is { Cursor: null, Revision: 0 };
        await JsonResponse.WriteAsync(call.Http, new KeyListBody(
            page.Revision,
            page.Count,
            query.Delimiter is null ? null : page.Folders.Select(static folder => new FolderBody(folder)),
            page.Keys.Select(kv => new StoredKeyBody(kv, withValue: !query.KeysOnly)),
            page.Next?.ToString(),
            isEmpty ? await hints.SuggestPrefixAsync(call.Key, call.Context) : null)
        {
            Partial = page.IsPartial ? true : null,
        });
    }
}

/// <summary>One page of a list.</summary>
/// <param name="Revision">Revision of the store; the same for all pages.</param>
/// <param name="Count">Number of keys in the whole list; null with folders.</param>
internal sealed record KeyPage(long Revision, long? Count)
{
    public List<KeyValue> Keys { get; } = [];

    public List<FolderEntry> Folders { get; } = [];

    /// <summary>The cursor of the next page; null on the last page.</summary>
    public PageCursor? Next { get; set; }

    /// <inheritdoc cref="FolderPage.IsPartial"/>
    public bool IsPartial { get; init; }
}

/// <summary>The parameters of a list.</summary>
/// <param name="Prefix">The prefix of the keys; empty for all keys.</param>
/// <param name="Delimiter">Last character of folder names; null for a list without folders.</param>
/// <param name="Limit">Maximum number of entries on the page.</param>
/// <param name="KeysOnly">Whether to omit the values.</param>
/// <param name="Revision">The revision to list; 0 for the current revision.</param>
/// <param name="Cursor">Position of the page; null for the first page.</param>
internal sealed record ListQuery(byte[] Prefix, byte? Delimiter, int Limit, bool KeysOnly, long Revision, PageCursor? Cursor)
{
    public const int DefaultLimit = 100;
    public const int MaxLimit = 1000;

    public bool IsSerializable { get; init; }

    /// <exception cref="ProblemException">A parameter is invalid.</exception>
    public static async ValueTask<ListQuery> OfAsync(RestCall call, RevisionParameter revisions)
    {
        QueryParameters query = call.Query;
        bool isSerializable = SerializableParameter.IsSet(query);
        if (query.Has("cursor") && query.Has("revision"))
        {
            throw QueryParameters.Invalid("revision", "cannot be combined with a cursor, which has the revision of its list");
        }

        PageCursor? cursor = query.GetBytes("cursor") is { } text ? PageCursor.Parse(text, call.Key, query.Has("delimiter")) : null;
        return new ListQuery(
            call.Key,
            DelimiterOf(query),
            (int)(query.GetNumber("limit", 1, MaxLimit) ?? DefaultLimit),
            query.GetFlag("keysOnly"),
            cursor?.Revision ?? await revisions.ReadAsync(call) ?? 0,
            cursor)
        {
            IsSerializable = isSerializable,
        };
    }

    private static byte? DelimiterOf(QueryParameters query) => query.GetBytes("delimiter") switch
    {
        null => null,
        [var single] => single,
        var other => throw QueryParameters.Invalid("delimiter", $"is one byte, usually /; this is '{Encoding.UTF8.GetString(other)}'"),
    };
}

/// <summary>Position of the next page of a list, and the revision of all its pages. Opaque to clients.</summary>
/// <param name="Count">Number of keys in the whole list; <see cref="Uncounted"/> with folders.</param>
/// <param name="Key">First key of the page.</param>
internal sealed record PageCursor(long Revision, long Count, byte[] Key)
{
    public const long Uncounted = -1;

    private const byte FormatVersion = 1;
    private const int HeadBytes = 1 + (2 * sizeof(long));

    public override string ToString()
    {
        byte[] bytes = new byte[HeadBytes + Key.Length];
        bytes[0] = FormatVersion;
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1), Revision);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(1 + sizeof(long)), Count);
        Key.CopyTo(bytes, HeadBytes);
        return Base64Url.EncodeToString(bytes);
    }

    /// <exception cref="ProblemException">The text is not a cursor of this list.</exception>
    public static PageCursor Parse(byte[] text, byte[] prefix, bool hasFolders)
    {
        byte[] bytes = Base64Url.IsValid(text) ? Base64Url.DecodeFromUtf8(text) : [];
        if (bytes.Length <= HeadBytes || bytes[0] != FormatVersion)
        {
            throw Bad($"'{Encoding.UTF8.GetString(text)}' is not a cursor. Send 'next' of the previous page unchanged");
        }

        PageCursor cursor = new(
            BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(1)), BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(1 + sizeof(long))), bytes[HeadBytes..]);
        return cursor.Revision > 0 && cursor.Key.AsSpan().StartsWith(prefix) && (cursor.Count == Uncounted) == hasFolders
            ? cursor
            : throw Bad("The cursor belongs to another list; use the same prefix and delimiter as for the previous page");
    }

    private static ProblemException Bad(string why) => new(400, "bad_cursor", why + ".");
}

/// <summary>Lists keys without folders. Reads values in small steps, so that a page with large values ends early instead of filling memory.</summary>
internal sealed class FlatPages(IKeyValueService keys)
{
    /// <summary>A page ends after this many bytes.</summary>
    public const long PageBytes = 4 * 1024 * 1024;

    private const int FirstStepKeys = 4;
    private static readonly byte[] FirstKey = [0];

    public async ValueTask<KeyPage> ReadAsync(ListQuery query, CallContext context)
    {
        RangeRequest request = new()
        {
            Key = ByteString.CopyFrom(query.Cursor?.Key ?? (query.Prefix.Length == 0 ? FirstKey : query.Prefix)),
            RangeEnd = ByteString.CopyFrom(KeyRange.EndOfPrefix(query.Prefix)),
            Revision = query.Revision,
            KeysOnly = query.KeysOnly,
            Limit = query.KeysOnly ? query.Limit : Math.Min(FirstStepKeys, query.Limit),
            MayOmitCount = query.Cursor is not null,
            Serializable = query.IsSerializable,
        };
        RangeResponse part = await keys.RangeAsync(request, context);
        KeyPage page = new(query.Revision > 0 ? query.Revision : part.Header.Revision, query.Cursor?.Count ?? part.Count);
        long bytes = 0;
        while (true)
        {
            page.Keys.AddRange(part.Kvs);
            bytes += part.Kvs.Sum(kv => (long)kv.Value.Length + kv.Key.Length);
            int remaining = query.Limit - page.Keys.Count;
            if (!part.More)
            {
                return page;
            }

            byte[] next = [.. page.Keys[^1].Key.Span, 0];
            if (remaining <= 0 || bytes >= PageBytes)
            {
                page.Next = new PageCursor(page.Revision, page.Count!.Value, next);
                return page;
            }

            // Only the first read must be linearizable. Later reads use its revision, which this member has already applied.
            request.Serializable = true;
            request.MayOmitCount = true;
            request.Revision = page.Revision;
            request.Key = ByteString.CopyFrom(next);
            request.Limit = Math.Clamp((PageBytes - bytes) * page.Keys.Count / Math.Max(1, bytes), 1, remaining);
            part = await keys.RangeAsync(request, context);
        }
    }
}

/// <summary>Lists the keys and folders directly below a prefix.</summary>
internal sealed class FolderPages(IKeyBrowserService browser, IKeyValueService keys)
{
    public async ValueTask<KeyPage> ReadAsync(ListQuery query, CallContext context)
    {
        FolderQuery folder = new(query.Prefix, query.Delimiter!.Value, default, query.Cursor?.Key, query.Limit) { Revision = query.Revision };
        FolderPage folderPage = await browser.ListFolderAsync(folder, context);
        KeyPage page = new(folderPage.Revision, null) { IsPartial = folderPage.IsPartial };
        long bytes = 0;
        foreach (FolderEntry entry in folderPage.Entries)
        {
            if (bytes >= FlatPages.PageBytes)
            {
                page.Next = new PageCursor(page.Revision, PageCursor.Uncounted, entry.Name);
                return page;
            }

            if (entry.IsFolder)
            {
                page.Folders.Add(entry);
                continue;
            }

            KeyValue kv = await ReadKeyAsync(entry, query, page.Revision, context);
            bytes += kv.Value.Length;
            page.Keys.Add(kv);
        }

        page.Next = folderPage.NextCursor is { } next ? new PageCursor(page.Revision, PageCursor.Uncounted, next) : null;
        return page;
    }

    private async ValueTask<KeyValue> ReadKeyAsync(FolderEntry entry, ListQuery query, long revision, CallContext context)
    {
        RangeRequest request = new() { Key = ByteString.CopyFrom(entry.Name), Revision = revision, Serializable = true, KeysOnly = query.KeysOnly };
        return (await keys.RangeAsync(request, context)).Kvs[0];
    }
}
