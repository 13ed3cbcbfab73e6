namespace WebEtcd.Shared.Errors;

/// <summary>Errors about named tokens and a user's own password, which etcd does not have.</summary>
public static class CredentialErrors
{
    public static readonly EtcdError TokenNotFound = new(StatusCode.NotFound, "etcdserver: there is no such token; it may be revoked already");

    public static readonly EtcdError TokenNameTaken =
        new(StatusCode.AlreadyExists, "etcdserver: the user has a token with this name; choose another name, or revoke that token");

    public static readonly EtcdError TooManyTokens =
        new(StatusCode.FailedPrecondition, "etcdserver: the user has 100 tokens, which is the limit; revoke one first");

    public static readonly EtcdError CreatedByToken =
        new(StatusCode.PermissionDenied, "etcdserver: a named token cannot create tokens; sign in with the password");

    public static readonly EtcdError WrongCurrentPassword = new(StatusCode.PermissionDenied, "etcdserver: the current password is wrong");
}
