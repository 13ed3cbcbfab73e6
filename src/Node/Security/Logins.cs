using System.Text;
using System.Text.Unicode;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Security;

/// <summary>Checks names and passwords, with one limit for failed attempts: in logins, Basic authentication and changes of passwords.</summary>
internal sealed class Logins(AuthStore auth, ReadIndexCoordinator reads, PasswordChecker passwords, FailedLogins failures)
{
    /// <exception cref="EtcdException">There were too many failed attempts recently.</exception>
    public async ValueTask<bool> VerifyAsync(AuthState state, string name, string password, CallContext context)
    {
        failures.Check(name, context);
        User? user = state.FindUser(name);
        string guess = failures.GuessOf(name, user, password, context);
        if (failures.TryRecordRepeat(name, context, guess))
        {
            // Without hashing, because the limit of the connection does not bound repeats.
            return false;
        }

        bool isCorrect = await passwords.VerifyAsync(name, user, password, context.Cancellation);

        // Attempts that arrive together all pass the first check. Those beyond the limit must not learn their result.
        failures.Check(name, context);
        if (!isCorrect)
        {
            failures.RecordFailure(name, context, guess);
        }

        return isCorrect;
    }

    /// <summary>Identifies the caller of one request by a password. Needs no log entry, and no bcrypt while the password is cached.</summary>
    /// <exception cref="EtcdException">The name or the password is wrong, or there were too many failed attempts recently.</exception>
    public async ValueTask<AuthIdentity> IdentifyAsync(BasicCredentials credentials, CallContext context)
    {
        if (!WasVerified(credentials) && !reads.IsLeaderLost())
        {
            // The user or the password may be new.
            await reads.WaitAsync(context);
        }

        AuthState state = auth.State;
        return await VerifyAsync(state, credentials.Name, credentials.Password, context)
            ? new AuthIdentity(credentials.Name, state.Revision)
            : throw new EtcdException(EtcdErrors.AuthFailed);
    }

    /// <summary>Whether this member has verified the password before, and the user still has it. Never use it to let a caller in.</summary>
    public bool WasVerified(BasicCredentials credentials) =>
        auth.State.FindUser(credentials.Name) is User user && passwords.WasVerified(user, credentials.Password);
}

/// <summary>Name and password from the header of HTTP's Basic authentication. Not a record, whose text would contain the password.</summary>
internal sealed class BasicCredentials(string name, string password)
{
    private const string Scheme = "Basic ";

    public string Name { get; } = name;

    public string Password { get; } = password;

    public static bool HasScheme(string? header) => header?.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Returns null for another scheme, or if the rest is not <c>name:password</c> in base64.</summary>
    public static BasicCredentials? Parse(string? header)
    {
        if (!HasScheme(header) || Base64Text.Decode(header.AsSpan(Scheme.Length)) is not { } bytes)
        {
            return null;
        }

        // curl and browsers send UTF-8, Python's requests sends Latin-1.
        string text = (Utf8.IsValid(bytes) ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes);
        int colon = text.IndexOf(':', StringComparison.Ordinal);
        return colon < 0 ? null : new BasicCredentials(text[..colon], text[(colon + 1)..]);
    }
}
