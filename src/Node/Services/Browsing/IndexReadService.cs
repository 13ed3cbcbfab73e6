using Google.Protobuf;
using WebEtcd.Node.Security;
using WebEtcd.Node.Services.Ranges;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Services.Browsing;

/// <summary>Reads the key index of this member for the dashboard: linearizable, and with the permissions of a range.</summary>
internal abstract class IndexReadService(StateReader reader, KeyReadBarrier reads, Authorizer authorizer)
{
    private const int MaxAttempts = 10;

    /// <summary>Reads the state machine without checking permissions.</summary>
    protected StateReader Reader { get; } = reader;

    protected async ValueTask<TPage> ReadAsync<TQuery, TPage>(
        TQuery query, CallContext context, Func<TQuery, AuthState, AuthIdentity, EtcdError?> check, Func<KeyBrowser, TQuery, TPage> read)
    {
        await reads.WaitAsync(context);
        return authorizer.IsOn
            ? await authorizer.ReadAsync(
                context,
                (Reader, query, check, read),
                static (arguments, state, identity) => arguments.check(arguments.query, state, identity),
                static (arguments, _) => arguments.Reader.Browse(arguments.query, arguments.read))
            : Reader.Browse(query, read);
    }

    /// <summary>Reads the keys below a prefix that the caller may read. Repeats the read if users or roles changed meanwhile.</summary>
    /// <exception cref="EtcdException">The caller may read none of the keys.</exception>
    protected async ValueTask<TPage> ReadPartsAsync<TQuery, TPage>(
        TQuery query, CallContext context, ReadOnlyMemory<byte> prefix, bool isSingleKey, Func<KeyBrowser, (TQuery Query, IReadOnlyList<(ByteString Key, ByteString RangeEnd)>? Readable), TPage> read)
    {
        await reads.WaitAsync(context);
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
