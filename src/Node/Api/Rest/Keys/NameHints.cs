using System.Text;
using Google.Protobuf;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Keys;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Api.Rest.Keys;

/// <summary>
/// Suggests the name that a caller has probably meant. It reads with the caller's rights, so it reveals no other key. It uses the service without the audit
/// log, because the caller has not asked for these reads.
/// </summary>
internal sealed class NameHints(KeyValueService keys, Authorizer authorizer)
{
    /// <summary>Adds the next step to a missing key and to a refusal. Returns other problems as they are.</summary>
    /// <param name="namesKeys">Whether <see cref="RestCall.Key"/> is a key or a prefix, and not an ID.</param>
    public async ValueTask<Problem> ExplainAsync(Problem problem, RestCall call, bool namesKeys)
    {
        if (problem.Code is not ("key_not_found" or "permission_denied") || HttpMethods.IsHead(call.Http.Request.Method))
        {
            return problem;
        }

        string detail = problem.Code == "permission_denied" && await DescribeTokenAsync(call.Context) is { } limits ? $"{problem.Detail} {limits}" : problem.Detail;
        string? hint = !namesKeys || call.Key.Length == 0 || call.Query.Has("revision") ? null
            : call.Query.Has("prefix") ? await SuggestPrefixAsync(call.Key, call.Context)
            : await SuggestKeyAsync(call.Key, call.Context);
        return problem with { Detail = hint is null ? detail : $"{detail} {hint}" };
    }

    /// <summary>Returns null unless the prefix has keys when its leading slash is added or removed.</summary>
    public async ValueTask<string?> SuggestPrefixAsync(byte[] prefix, CallContext context) =>
        WithOtherStart(prefix) is { Length: > 0 } other && await ExistsAsync(other, isPrefix: true, context) ? DidYouMean(other) : null;

    /// <summary>
    /// For an answer without results: says that the key or the prefix does not exist, and what was probably meant. Returns null if it
    /// exists, or if the caller may not know. Commands print the text too, so it has no syntax of URLs.
    /// </summary>
    public async ValueTask<string?> ExplainMissingAsync(byte[] name, bool isPrefix, CallContext context)
    {
        if (name.Length == 0 || await TryFindAsync(name, isPrefix, context) != false)
        {
            return null;
        }

        string missing = isPrefix ? $"No key begins with '{TextOf(name)}'." : $"There is no key '{TextOf(name)}'.";
        if (WithOtherStart(name) is { Length: > 0 } other && await ExistsAsync(other, isPrefix, context))
        {
            return $"{missing} Did you mean '{TextOf(other)}', {(other[0] == '/' ? "with a" : "without the")} leading slash?";
        }

        if (!isPrefix && await ExistsAsync(KeyFolder.Of(name), isPrefix: true, context))
        {
            return $"{missing} '{TextOf(KeyFolder.Of(name))}' is a folder: select its keys with 'prefix'.";
        }

        return isPrefix && name is [_, .., (byte)'/'] && await ExistsAsync(name[..^1], isPrefix: false, context)
            ? $"{missing} '{TextOf(name[..^1])}' is a key, not a folder."
            : missing;
    }

    /// <summary>Makes the field <c>hint</c> of an answer; null without a sentence.</summary>
    public static string? Join(params string?[] sentences) => string.Join(' ', sentences.OfType<string>()) is { Length: > 0 } text ? text : null;

    private async ValueTask<string?> SuggestKeyAsync(byte[] key, CallContext context)
    {
        byte[] other = WithOtherStart(key);
        if (other.Length > 0 && await ExistsAsync(other, isPrefix: false, context))
        {
            return DidYouMean(other);
        }

        foreach (byte[] folder in ((byte[][])[key, other]).Where(static name => name.Length > 0).Select(static name => KeyFolder.Of(name)))
        {
            if (await ExistsAsync(folder, isPrefix: true, context))
            {
                return $"'{TextOf(folder)}' is a folder. For its keys, use {PathOf(folder)}{(folder[0] == '/' ? '&' : '?')}prefix.";
            }
        }

        return null;
    }

    private static byte[] WithOtherStart(byte[] name) => name is [(byte)'/', .. var rest] ? rest : [(byte)'/', .. name];

    private static string DidYouMean(byte[] name) => name[0] == '/'
        ? $"Did you mean '{TextOf(name)}'? Its leading slash is part of the name: use {PathOf(name)}."
        : $"Did you mean '{TextOf(name)}', without the leading slash?";

    // A parameter keeps its leading slash behind every proxy.
    private static string PathOf(byte[] name) =>
        (name[0] == '/' ? "?key=" : "") + Uri.EscapeDataString(TextOf(name)).Replace("%2F", "/", StringComparison.Ordinal);

    private static string TextOf(byte[] name) => Encoding.UTF8.GetString(name);

    private async ValueTask<bool> ExistsAsync(byte[] name, bool isPrefix, CallContext context) => await TryFindAsync(name, isPrefix, context) == true;

    /// <summary>Null if the keys cannot be read.</summary>
    private async ValueTask<bool?> TryFindAsync(byte[] name, bool isPrefix, CallContext context)
    {
        RangeRequest request = new()
        {
            Key = ByteString.CopyFrom(name),
            RangeEnd = isPrefix ? ByteString.CopyFrom(KeyRange.EndOfPrefix(name)) : ByteString.Empty,
            CountOnly = true,
            Serializable = true,
        };
        try
        {
            return (await keys.RangeAsync(request, context)).Count > 0;
        }
        catch (Exception error) when (error is EtcdException or OperationCanceledException)
        {
            return null;
        }
    }

    private async ValueTask<string?> DescribeTokenAsync(CallContext context)
    {
        try
        {
            return (await authorizer.IdentifyAsync(context)).Token switch
            {
                { Folder.IsEmpty: false } token => $"This token is limited to the folder '{token.Folder.ToStringUtf8()}'{(token.IsReadOnly ? ", and to reading" : "")}.",
                { IsReadOnly: true } => "This token is limited to reading.",
                _ => null,
            };
        }
        catch (Exception error) when (error is EtcdException or OperationCanceledException)
        {
            return null;
        }
    }
}
