namespace WebEtcd.Node.Api.Rest.Bodies;

internal sealed record ImportResultBody(
    [property: Described(DescribedAttribute.DryRun)] bool DryRun,
    [property: Described(DescribedAttribute.Revision)] long Revision,
    [property: Described("In a dry run with 'prune': whether the folder differs from the file. Leased keys that it lacks do not count.")]
    bool? Differs,
    [property: Described(DescribedAttribute.Written)] int Written,
    [property: Described(DescribedAttribute.Skipped)] int Skipped,
    [property: Described("The number of keys that already have the value of the file.")] int Unchanged,
    [property: Described("The number of repeated names in the file, if there are any. The last value counts.")] int? Repeated,
    [property: Described("The names in the file whose value is an empty object, if there are any. They give no key.")] IEnumerable<string>? EmptyObjects,
    [property: Described("The keys that differ between the file and the store.")] IEnumerable<RunKeyBody> Keys)
    : RunAnswerBody;
