using System.Globalization;
using Google.Protobuf;
using Microsoft.Extensions.Primitives;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>The list in <c>If-Match</c> or <c>If-None-Match</c>. A key's tag is the revision of its last change in quotes.</summary>
/// <param name="IsAny">Whether the header is <c>*</c>, which matches any existing key.</param>
/// <param name="Revisions">A tag of another server counts as revision -1, which no key has.</param>
/// <remarks>
/// A proxy that compresses changes <c>"17"</c>: nginx to <c>W/"17"</c>, Caddy and Apache to <c>"17-gzip"</c>. HTTP lets neither match in
/// <c>If-Match</c>. Here both do, because the revision still names one exact value.
/// </remarks>
internal sealed record EntityTags(bool IsAny, IReadOnlyList<long> Revisions)
{
    private const long NoRevision = -1;

    /// <summary>Returns the tag of a key that was last changed at this revision.</summary>
    public static string Of(long revision) => string.Create(CultureInfo.InvariantCulture, $"\"{revision}\"");

    /// <summary>Parses the tags in a header; returns null if the header is missing or empty, as in the first call of a poll.</summary>
    /// <exception cref="ProblemException">A tag lacks its quotes.</exception>
    public static EntityTags? Parse(string header, StringValues values)
    {
        if (StringValues.IsNullOrEmpty(values))
        {
            return null;
        }

        string text = values.ToString().Trim();
        if (text == "*")
        {
            return new EntityTags(true, []);
        }

        List<long> revisions = [];
        foreach (string tag in text.Split(',', StringSplitOptions.TrimEntries))
        {
            bool isWeak = tag.StartsWith("W/", StringComparison.Ordinal);
            ReadOnlySpan<char> quoted = tag.AsSpan(isWeak ? 2 : 0);
            if (quoted.Length < 2 || quoted[0] != '"' || quoted[^1] != '"')
            {
                throw new ProblemException(400, "bad_tag", $"{header} holds {tag}; a tag has quotes, as in {header}: \"17\" (in a shell: -H '{header}: \"17\"').");
            }

            revisions.Add(RevisionOf(quoted[1..^1]));
        }

        return new EntityTags(false, revisions);
    }

    public bool Contains(long revision) => IsAny || Revisions.Contains(revision);

    /// <summary>Whether the client is known to have another value. A tag of another server says nothing about that.</summary>
    public bool NamesOnlyOtherRevisions(long revision) => !Contains(revision) && !Contains(NoRevision);

    private static long RevisionOf(ReadOnlySpan<char> tag)
    {
        int dash = tag.IndexOf('-');
        ReadOnlySpan<char> number = dash > 0 && tag[(dash + 1)..] is "gzip" or "br" or "zstd" or "deflate" ? tag[..dash] : tag;
        return long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) && revision > 0 ? revision : NoRevision;
    }
}

/// <summary>Converts <c>If-Match</c> and <c>If-None-Match</c> to comparisons of a transaction, which checks and changes in one step.</summary>
internal static class Preconditions
{
    /// <summary>Returns the comparisons for both headers; empty if the request has neither.</summary>
    /// <exception cref="ProblemException">A header is empty or invalid, or a transaction cannot check it.</exception>
    public static IReadOnlyList<Compare> Of(RestCall call)
    {
        IHeaderDictionary headers = call.Http.Request.Headers;
        List<Compare> compares = [];
        var key = ByteString.CopyFrom(call.Key);
        if (ParseGuard("If-Match", headers.IfMatch) is { } match)
        {
            if (match.Revisions.Count > 1)
            {
                throw new ProblemException(400, "bad_tag", "If-Match takes one tag for a change.");
            }

            compares.Add(match.IsAny ? Exists(key, true) : CompareRevision(key, match.Revisions[0], Compare.Types.CompareResult.Equal));
        }

        if (ParseGuard("If-None-Match", headers.IfNoneMatch) is { } noneMatch)
        {
            if (noneMatch.IsAny)
            {
                compares.Add(Exists(key, false));
            }

            compares.AddRange(noneMatch.Revisions.Select(revision => CompareRevision(key, revision, Compare.Types.CompareResult.NotEqual)));
        }

        return compares;
    }

    /// <summary>Creates the operation that reads the current tag, for the error of a refused change.</summary>
    public static RequestOp ReadTag(ByteString key) => new() { RequestRange = new RangeRequest { Key = key, KeysOnly = true } };

    /// <summary>Creates the error for a refused change, from the result of <see cref="ReadTag"/>.</summary>
    public static ProblemException Refusal(TxnResponse response) => new(412, "changed", response.Responses[0].ResponseRange.Kvs is [{ } kv]
        ? $"Nothing was changed: the key has the tag {EntityTags.Of(kv.ModRevision)} now. Read it again, and repeat the change with that tag."
        : "Nothing was changed: there is no such key now.");

    public static Compare Exists(ByteString key, bool exists) => new()
    {
        Key = key,
        Target = Compare.Types.CompareTarget.Version,
        Result = exists ? Compare.Types.CompareResult.Greater : Compare.Types.CompareResult.Equal,
        Version = 0,
    };

    // An unset variable of a script must not turn the check off.
    private static EntityTags? ParseGuard(string header, StringValues values) => values.Count == 0
        ? null
        : EntityTags.Parse(header, values) ?? throw new ProblemException(
            400, "bad_tag", $"{header} is empty, so nothing was changed. Give it a tag or *, or leave it out to change the key unchecked.");

    private static Compare CompareRevision(ByteString key, long revision, Compare.Types.CompareResult result) =>
        new() { Key = key, Target = Compare.Types.CompareTarget.Mod, Result = result, ModRevision = revision };
}
