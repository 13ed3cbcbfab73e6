namespace WebEtcd.Shared.Memory;

/// <summary>Metadata of an endpoint that takes a large form. It must read the form in place, and make no string of a large field.</summary>
public sealed record LargeForm(int MaxBytes);
