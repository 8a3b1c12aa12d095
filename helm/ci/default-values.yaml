image: {repository: example.com/coffer}
